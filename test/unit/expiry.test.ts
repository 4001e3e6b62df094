import test, { type ExecutionContext } from "ava";
import { isUrgent } from "../../cli/operations/notices";
import { isDue } from "../../cli/operations/renewal";
import { service } from "../../components/core/catalogue";
import { noticeTasks } from "../../components/core/checks";
import { scriptFile, type StepContent } from "../../components/core/document";
import { certificatesEnd } from "../../components/secrets/versions";
import { BUILT_IN } from "../../components/services";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development, five } from "./support/clouds";
import { room, step } from "./support/runner";

const DAY = 86_400;
const cloud = parsedCloud({ ...development.options, security: five.options.security }, "dev");
const haproxy = service(BUILT_IN, "haproxy");
const task = noticeTasks({ cloud, host: cloud.hosts[0]! }, [haproxy])[0]!;

/** What follows from the notices of the controller with the VIP, at a time in seconds. */
async function effects(
  t: ExecutionContext,
  now: number,
  params: StepContent["params"] = {},
): Promise<string[]> {
  const { status, stderr, stdout } = await room(t).apply(
    step({
      params: { ...task.params, ...params },
      script: `unset EPOCHSECONDS; EPOCHSECONDS=${now}; ip() { echo up; }\n${task.scripts.map(scriptFile).join("")}`,
    }),
  );
  t.is(status, 0, stderr);
  return [...stdout.matchAll(/^attention\t(\w+)/gm)].flatMap(([, topic = ""]) => [
    ...haproxy
      .operations!.alerts!.filter(({ query }) => query.includes(`topic="${topic}"`))
      .map(({ severity }) => severity),
    ...(isUrgent({ topic }) ? ["status fails"] : []),
  ]);
}

const around = (end: number, ...days: number[]): number[] =>
  days.flatMap((left) => [end - left * DAY, end - left * DAY + 1]);
const PAGES = ["critical", "status fails"];
const EXPECTED = [[], ["warning"], ["warning"], PAGES, PAGES, PAGES];

test("the hosts' certificates warn 30 days ahead, and page 14 days ahead", async (t) => {
  const times = around(certificatesEnd(cloud).getTime() / 1000, 30, 14, 0);
  t.deepEqual(await Promise.all(times.map((now) => effects(t, now))), EXPECTED);
});

for (const [life, due, warns, pages] of [
  [90, 44, 30, 14],
  [45, 22.5, 15, 7.5],
  [6, 3, 2, 1],
] as const)
  test(`a certificate of ${life} days is due, warns and pages with ${due}, ${warns} and ${pages} left`, async (t) => {
    const certificates = [`0 ${life * DAY} tls.certificate`];
    const times = around(life * DAY, warns, pages, 0);
    t.deepEqual(await Promise.all(times.map((now) => effects(t, now, { certificates }))), EXPECTED);
    const inDays = (days: number): Date => new Date(Date.now() + days * DAY * 1000);
    t.deepEqual(
      [due + 0.1, due - 0.1].map((left) => isDue(inDays(left), inDays(left - life))),
      [false, true],
    );
  });
