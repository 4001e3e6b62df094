import test from "ava";
import { nextSnapshot } from "../../cli/commands/update";
import { noticeLines } from "../../cli/operations/notices";
import { requestId } from "../../cli/operations/request";
import { hostUpdate } from "../../cli/operations/survey";
import type { Role } from "../../components/config";
import { DEBIANS_RELEASE, RELEASES } from "../../components/config/release";
import { restoreOf } from "../../components/config/restore";
import { servicesOf } from "../../components/core/catalogue";
import { scriptFile } from "../../components/core/document";
import { healthTable } from "../../components/guards/health-table";
import { hostLife } from "../../components/guards/host-life";
import { inOrder } from "../../components/procedures/rollout";
import { commandFiles, ENVIRONMENTS } from "../../components/release/environment";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";
import { room, step } from "./support/runner";

const cloud = parsedCloud(development.options, "dev");

test("status fits a screen with 100 hosts, of which 30 are off and all are full", (t) => {
  const hosts = Array.from({ length: 100 }, (_, i) => ({
    ...cloud.hosts.at(-1)!,
    name: `cmp${i}`,
  }));
  const health = hosts.flatMap((host, i) =>
    servicesOf(cloud, host).map(({ name }) => ({
      service: name,
      host: host.name,
      ok: i >= 30,
      detail: `no route to 10.0.0.${i}`,
    })),
  );
  const notices = [
    ...hosts.map(({ name }, i) => ({
      kind: "attention",
      topic: "capacity",
      text: `disk /: ${80 + (i % 20)} % used`,
      host: name,
    })),
    { kind: "attention", topic: "backup", text: "no backup\x1b[2J" },
  ];
  const lines = [...noticeLines(notices), ...healthTable({ hosts }, health).split("\n")];
  t.true(lines.length < 30 && lines.every((line) => line.length < 100), lines.join("\n"));
  t.true(lines.includes("  no backup [2J"));
  t.regex(lines.at(-1)!, /^ {2}cmp0, .* and 25 more: no route/);
  t.regex(healthTable({ hosts }, health, { all: true }), /cmp29: no route to 10.0.0.29/);
});

for (const [what, days, expected] of [
  [
    "that grows is forecast",
    [32, 40, 48, 56, 64],
    "disk /: 64 % used, full within 5 days. Fix: act",
  ],
  ["that jumped once is not", [10, 10, 10, 10, 70], undefined],
  ["that grows slowly is not", [60, 61, 62, 63, 64], undefined],
  ["that is full needs no history", [85], "disk /: 85 % used. Fix: act"],
] as const)
  test(`a disk ${what}`, async (t) => {
    const here = room(t);
    const history = days
      .slice(0, -1)
      .map(
        (used, i, all) =>
          `${Math.floor(Date.now() / 1000) - 86400 * (all.length - i)}\tdisk /\t${used / 100}\n`,
      );
    here.write("state/usage", history.join(""));
    const { status, stdout } = await here.apply(
      step({ script: `${scriptFile("lib/notices.sh")}capacity "disk /" ${days.at(-1)!} 100 act` }),
    );
    t.is(status, 0);
    t.is(/^attention\tcapacity\t(.*)/m.exec(stdout)?.[1], expected);
  });

for (const release of RELEASES)
  test(`a backup names ${release} while Keystone runs it, whatever is planned`, async (t) => {
    const here = room(t);
    const [command] = Object.values(commandFiles({ ...cloud, release }, ["keystone-manage"]));
    here.write("bin/keystone-manage", command!.content, 0o755);
    const { stdout } = await here.apply(
      step({
        params: { debians_release: DEBIANS_RELEASE, environments: ENVIRONMENTS },
        script: `${here.usePrograms}run_job() { output "$(running_release)"; }\n${scriptFile("backup/take.sh")}`,
      }),
    );
    t.true(stdout.split("\n").includes(release), stdout);
  });

test("a backup that can't read its release is kept without one, and its job fails", async (t) => {
  const here = room(t);
  here.program("openstack-ha-restic", `echo "$@" >${here.at("restic")}`);
  const { status, stdout, stderr } = await here.apply(
    step({
      params: {
        debians_release: DEBIANS_RELEASE,
        environments: ENVIRONMENTS,
        file: "stream",
        release_tag: "openstack-",
        tables: [],
      },
      script: `${here.usePrograms}BEGUN=1 WORK=$STEP_DIR PARTS=$STEP_DIR/parts lacking=
each_part() { mkdir "$PARTS"; }; sql() { :; }; grep() { return 2; }; run_job() { "$2"; }
${scriptFile("backup/take.sh")}`,
    }),
  );
  t.not(status, 0);
  t.regex(stdout + stderr, /it has the databases, but lacks: release/);
  t.regex(here.read("restic"), /^backup --quiet --stdin-filename stream /);
});

test("a request's id is taken as clients print it, and nothing else reaches a shell", (t) => {
  const id = "req-0b9d8e7a-1111-4222-8333-444455556666";
  for (const text of [
    id,
    ` ${id.slice(4).toUpperCase()}`,
    `(HTTP 500) (Request-ID: ${id})`,
    `${id}; reboot`,
  ])
    t.is(requestId(text), id);
  for (const text of ["", "req-1", `${id} ${id.replace("0b", "1c")}`])
    t.throws(() => requestId(text), { message: /expected one id/ });
});

test("the archive's state moves forward, and not into the future", (t) => {
  const next = (to?: string) =>
    nextSnapshot("20261201T000000Z", to, new Date("2026-12-24T10:20:30.4Z"));
  t.deepEqual(
    [next(), next("2026-12-02"), next("2026-12-02T08:00:00Z")],
    ["20261224T102030Z", "20261202T000000Z", "20261202T080000Z"],
  );
  for (const [to, message] of Object.entries({
    "2026-11-30": /can't go back/,
    "2027-01-01": /future/,
    "2026-13-01": /not a state/,
  }))
    t.throws(() => next(to), { message });
});

test("an update resumes first, tries one compute host, and leaves the VIP's holder for last among the controllers", (t) => {
  const turns = [
    "controller vip",
    "controller",
    "compute trial",
    "network",
    "compute",
    "storage",
    "compute begun",
  ].map((name) => ({
    name,
    host: { roles: [name.split(" ")[0] as Role] },
    hasVip: name.endsWith("vip"),
    isBegun: name.endsWith("begun"),
  }));
  t.is(
    inOrder(turns)
      .map(({ name }) => name)
      .join(),
    "compute begun,compute trial,storage,controller,controller vip,network,compute",
  );
});

test("a record names what stops with a service, and all for a reboot", (t) => {
  const running = servicesOf(cloud, cloud.hosts[0]!);
  t.deepEqual(
    hostUpdate(running, [
      ["package", "new", "-", "1"],
      ["restart", "mariadb"],
    ]),
    {
      reboot: false,
      restarts: ["pacemaker", "haproxy", "mariadb"],
      packages: { new: { to: "1" } },
    },
  );
  t.is(hostUpdate(running, [["restart", "reboot"]]).restarts.length, running.length);
});

test("all controllers are reinstalled at once only for a restore, which a later replacement doesn't repeat", (t) => {
  const { backup } = parsedCloud(
    {
      ...development.options,
      backup: { repository: "/mnt/backup", restore: { id: "a".repeat(64), rebuild: 2 } },
    },
    "dev",
  );
  const at = (...rebuilds: number[]) => ({
    ...cloud,
    backup,
    hosts: cloud.hosts.map((host, i) => ({ ...host, rebuild: rebuilds[i] ?? 1 })),
  });
  const { refusals, restored } = hostLife(cloud.hosts, at(2, 2, 2));
  t.deepEqual([refusals, restored?.length], [[], 3]);
  t.regex(hostLife(cloud.hosts, at(2, 2, 1)).refusals.join(), /at the same time/);
  t.is(restoreOf(at(2, 3, 2)), undefined);
});
