import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import type { Cloud } from "../../components/config";
import { optionRefusals } from "../../components/guards/changes/consent";
import { hostLife } from "../../components/guards/host-life";
import { PACKAGE } from "../../components/util/paths";
import { collect } from "../../components/util/process";
import { type Options, parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import type { Counts } from "../results/results";
import { CERTIFICATE, chosen, FIRST, LAST, LISTS, SCENARIOS } from "../scenarios/runner/catalogue";
import { hostsIn, neededMiB, type Needs, target, way } from "../scenarios/runner/needs";
import { runAll } from "../scenarios/runner/run";
import { Tap } from "../scenarios/runner/tap";

// What tools/scenarios does before and between scenarios, without a lab.

const first = JSON.parse(
  JSON.stringify(readStackFile("Pulumi.dev.yaml")).replaceAll("10.77.", "10.82."),
) as Options;

/** The options of each `up` before each of these scenarios, if none changes the lab itself. */
function upsOf(names: readonly string[], from = first): Options[] {
  let now = from;
  return names.flatMap((name) => {
    const ups = way(now, target(first, now, SCENARIOS[name]!));
    now = SCENARIOS[name]!.spendsLab ? first : (ups.at(-1) ?? now);
    return ups;
  });
}

test("each scenario's file is declared, and in the list all", (t) => {
  const files = fs.globSync("*.ts", { cwd: path.join(PACKAGE, "test/scenarios") });
  t.deepEqual(files.sort(), [FIRST, ...LISTS.all!, LAST].map((name) => `${name}.ts`).sort());
});

test("CI's list needs no up, and less than the 14 GiB that CI asks for", (t) => {
  t.deepEqual(upsOf(chosen(["ci"])), []);
  for (const name of chosen(["ci"])) t.true(neededMiB(first, SCENARIOS[name]!) < 13.5 * 1024, name);
});

test("scenarios with the same needs follow each other on one lab", (t) => {
  const labs = chosen(["all"])
    .filter((name) => !["join", "rooms-move"].includes(name))
    .map((name) => JSON.stringify(target(first, first, SCENARIOS[name]!)))
    .filter((lab, i, all) => lab !== all[i - 1]);
  t.is(new Set(labs).size, labs.length);
  t.deepEqual(chosen(["heat", "ci", "roles"]), [...LISTS.ci!, "heat"]);
});

test("the guards accept the way from each scenario's lab to each other's (slow)", (t) => {
  const clouds = new Map<string, Cloud>();
  const cloudOf = (options: Options): Cloud => {
    // Only a lab's project has that file, and its key.
    const text = JSON.stringify(options, (name, value: unknown) =>
      name === "tls" && JSON.stringify(value).includes(CERTIFICATE) ? undefined : value,
    );
    return clouds.getOrInsertComputed(text, () => parsedCloud(JSON.parse(text) as Options, "any"));
  };
  const labs = new Map(
    Object.entries(SCENARIOS).map(([name, needs]) => [
      JSON.stringify(target(first, first, needs)),
      name,
    ]),
  );
  for (const [text, from] of labs)
    for (const to of labs.values()) {
      let before = cloudOf(JSON.parse(text) as Options);
      for (const after of upsOf([to], JSON.parse(text) as Options).map(cloudOf)) {
        const refusals = [
          ...hostLife(before.hosts, after).refusals,
          ...optionRefusals(before, after).filter((line) => !line.endsWith("the option consent")),
        ];
        t.deepEqual(refusals, [], `${from} to ${to}`);
        before = after;
      }
    }
});

test("a scenario gets exactly its needs, whatever another has left", (t) => {
  const [ctl1, ...others] = hostsIn(first);
  const left = {
    ...first,
    consent: ["remove tls"],
    content: { debianImage: true, presets: ["scs"] },
    haproxy: { fall: 4 },
    hosts: [
      { ...ctl1, state: "drained", rebuild: 2 },
      ...others,
      { name: "cmp1", roles: ["compute"] },
    ],
    octavia: { amphora: true },
    services: ["barbican", "octavia"],
  };
  const needs: Needs = { services: ["heat"], memoryGiB: 0 };
  const hosts = [{ ...ctl1, rebuild: 2 }, ...others];
  const wanted = { ...first, haproxy: { fall: 4 }, hosts, services: ["heat"] };
  t.deepEqual(target(first, left, needs), wanted);
  const [smaller, last] = way(left, wanted);
  t.like(smaller, { services: undefined });
  t.like(hostsIn(smaller!).at(-1), { name: "cmp1", retired: ["compute"] });
  t.is(last, wanted);
  const activated = { ...wanted, hosts: hosts.map((host) => ({ ...host, state: "active" })) };
  t.deepEqual(way(activated, wanted), []);
});

/** What the runner does, if these of its calls go wrong. */
async function calls(names: readonly string[], ...wrong: readonly string[]): Promise<string> {
  const seen: string[] = [];
  const call = (text: string): Promise<boolean> => {
    seen.push(text);
    return Promise.resolve(!wrong.includes(text));
  };
  let last = "";
  const lab = {
    isUsable: false,
    create: async () => {
      await call("create");
    },
    prepare: (name: string) => call(`prepare ${name}`),
    run: async (name: string): Promise<Counts> => {
      last = name;
      if (SCENARIOS[name]!.spendsLab) lab.isUsable = false;
      return { passed: 1, failed: Number(!(await call(`run ${name}`))), skipped: 0 };
    },
    isHealthy: () => call(`check ${last}`),
    settle: (name: string) => (lab.isUsable ||= name === FIRST),
  };
  const missed = await runAll(names, lab, {
    fail: (name) => seen.push(`fail ${name}`),
    result: (name, { failed }) => failed > 0 && seen.push(`${name} has failed`),
  });
  return [...seen, ...missed.map((name) => `missed ${name}`)].join(", ");
}

const BUILD = "create, run first-up, check first-up";

test("a run goes on after a failed scenario, and builds a new lab after a spent one", async (t) => {
  t.is(
    await calls([FIRST, "updates", "join", LAST], "run updates"),
    `${BUILD}, prepare updates, run updates, check updates, updates has failed, ${BUILD}, prepare join, run join, check join, run destroy`,
  );
});

test("a scenario that leaves the lab sick has failed, and ends the run", async (t) => {
  t.is(
    await calls(["roles", "heat"], "check roles"),
    `${BUILD}, prepare roles, run roles, check roles, fail roles, roles has failed, missed heat`,
  );
});

test("no scenario runs on a lab that lacks its needs", async (t) => {
  t.is(
    await calls(["roles", "heat"], "prepare roles"),
    `${BUILD}, prepare roles, fail roles, missed heat`,
  );
  t.is(
    await calls(["roles"], "run first-up"),
    "create, run first-up, first-up has failed, missed roles",
  );
});

test("the report counts all scenarios' tests, and a crash or an empty run as a failure", async (t) => {
  const lines: string[] = [];
  const tap = new Tap((line) => lines.push(line));
  const add = (name: string, text: string, endsWell: boolean): Promise<Counts> =>
    tap.add(name, text.split("\n"), Promise.resolve(endsWell));
  t.deepEqual(
    await add(
      "a",
      "TAP version 13\nok 1 - x\nnot ok 2 - y\nok 3 - z # SKIP\n1..3\n# pass 1",
      false,
    ),
    { passed: 1, failed: 1, skipped: 1 },
  );
  t.like(await add("b", "ok 1 - x", false), { passed: 1, failed: 1 });
  t.like(await add("c", "", true), { passed: 0, failed: 1 });
  tap.end();
  t.is(lines[4], "ok 4 - b › x");
  t.is(lines.at(-1), "1..6\n# tests 6\n# pass 2\n# skip 1\n# fail 3");
});

test("the runner refuses an unknown name, and a lab that it hasn't built", async (t) => {
  for (const [args, message] of [
    [["sever"], /expected a scenario or a list, got sever/],
    [["--lab", PACKAGE, "version"], /--lab: expected a lab of tools\/scenarios/],
  ] as const) {
    const { status, stderr } = await collect(path.join(PACKAGE, "tools/scenarios"), args);
    t.is(status, 2);
    t.regex(stderr, message);
  }
});
