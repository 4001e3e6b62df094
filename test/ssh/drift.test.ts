import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { BEFORE_THE_RECORD } from "../../components/config/first-values";
import type { Finding } from "../../cli/operations/drift/scan";
import { parsedCloud, readStackFile, set, type Options } from "../fixtures/config/fixtures";
import type { Outcome as Said } from "../unit/support/runner";
import { type Outcome, Project } from "../engine/support/engine";
import { command } from "./support/command";
import { recordedUpdate } from "./support/update";
import { resourceName, World } from "./support/world";

// Drift and its repair with the real engine, real SSH servers and the real runner on each host: it brings files and secrets,
// in a folder of each host's own, and runs no script. What scripts see of a host is in lib.test.ts.

const STACK = "drift";
const options = readStackFile("Pulumi.controllers.yaml");
const cloud = parsedCloud(options, STACK);

let project: Project;
let world: World;

test.before(async () => {
  project = await Project.open(STACK, BEFORE_THE_RECORD);
  world = await World.open(project, cloud, { runner: true });
  await configure(options);
});

test.after.always(() => {
  (world as World | undefined)?.close();
  (project as Project | undefined)?.close();
});

/** The tools find a stack's own file alone. */
async function configure(changed: Options): Promise<void> {
  const file = await project.seededFile(STACK, "drift", changed);
  fs.copyFileSync(file, path.join(project.work, `Pulumi.${STACK}.yaml`));
}

function up(...flags: string[]): Promise<Outcome> {
  return project.run(world.enter, "up", "--yes", "--skip-preview", "--stack", STACK, ...flags);
}

function tool(...args: string[]): Promise<Said> {
  return command(project, world, ...args, "--stack", STACK);
}

interface Report {
  readonly exitCode: number;
  readonly drift: readonly Finding[];
}

async function drift(t: ExecutionContext): Promise<Report> {
  const { status, stdout, stderr } = await tool("drift", "--json");
  t.notThrows(() => JSON.parse(stdout) as unknown, stderr);
  const report = JSON.parse(stdout) as Report;
  t.is(status, report.exitCode);
  return report;
}

/** Which steps ran; checks are none. */
function ran(): string[] {
  return world
    .received()
    .filter(({ what }) => !what.endsWith("--check"))
    .map(resourceName)
    .sort();
}

const names = (report: Report): string[] =>
  [...new Set(report.drift.map(({ step }) => step))].sort();

/** The project that the cloud's own services have, as the double of Keystone keeps it. */
function keystone(method: string, body = ""): string {
  const [command, ...enter] = world.enter;
  const url = `http://${cloud.vips.internal}:5000/v3/projects/project-1`;
  return execFileSync(command!, [...enter, "curl", "-s", "-X", method, "-d", body, url], {
    encoding: "utf8",
  });
}

const HAPROXY = "/etc/haproxy/haproxy.cfg";
const DRIFTED = [
  "base-runner-ctl3",
  "base-secrets-ctl1",
  "haproxy-configure-ctl2",
  "keystone-configure-ctl3",
  "pacemaker-configure-ctl1",
  "registration-project-service",
];

test.serial(
  "a cloud that was just made has no drift, and to look costs each host one connection",
  async (t) => {
    const outcome = await up();
    t.is(outcome.status, 0, outcome.stdout + outcome.stderr);
    const outputs = await tool("credentials");
    t.is(outputs.status, 0, outputs.stderr);
    world.received();
    const report = await drift(t);
    t.deepEqual(report.drift, []);
    t.is(report.exitCode, 0);
    t.deepEqual(
      world
        .received()
        .map(({ host, what }) => [host, what.endsWith("--check")])
        .sort(),
      [
        ["ctl1", true],
        ["ctl2", true],
        ["ctl3", true],
      ],
    );
  },
);

test.serial(
  "what somebody did by hand is found, each in its step, and no secret is told",
  async (t) => {
    const at = (host: string, file: string): string => world.hostPath(host, file);
    const original = fs.readFileSync(at("ctl2", HAPROXY), "utf8");
    fs.writeFileSync(at("ctl2", HAPROXY), original.replace("retries 3", "retries 7"));
    fs.chmodSync(at("ctl1", "/etc/corosync/authkey"), 0o644);
    fs.rmSync(at("ctl3", "/etc/openstack-ha/token-keys/0"));
    fs.writeFileSync(at("ctl3", "/etc/openstack-ha/token-keys/77"), "a key of somebody's own");
    fs.appendFileSync(at("ctl3", "/usr/local/lib/openstack-ha/lib.sh"), "echo mine\n");
    const store = at("ctl1", "/etc/openstack-ha/secrets.json");
    const secrets = fs.readFileSync(store, "utf8");
    const edited = secrets.replace(/("pacemaker-bmc": \{\s*"value": ")[^"]+/, "$1another");
    t.not(edited, secrets);
    fs.writeFileSync(store, edited);
    keystone("PATCH", JSON.stringify({ project: { description: "mine" } }));

    const report = await drift(t);
    t.is(report.exitCode, 1);
    t.deepEqual(names(report), DRIFTED);
    const found = (step: string): string[] =>
      report.drift.filter((each) => each.step === step).map((each) => each.found);
    t.regex(found("haproxy-configure-ctl2")[0]!, /\n-\s+retries 7\n\+\s+retries 3/);
    // The mode, and the file that has another secret than the store now.
    t.regex(found("pacemaker-configure-ctl1").join(), /mode 0644[^]*<other line/);
    t.deepEqual(found("keystone-configure-ctl3"), ["missing", "present, expected absent"]);
    t.deepEqual(found("registration-project-service"), [
      `expected "Accounts of the cloud's own services", got "mine"`,
    ]);
    const said = JSON.stringify(report);
    for (const [, value] of secrets.matchAll(/"value": "([^"]{12,})"/g))
      t.false(said.includes(value!.slice(0, 40)));
    t.deepEqual(ran(), [], "nothing was changed");
  },
);

test.serial("a repair that nobody agrees to does nothing", async (t) => {
  const { status, stderr } = await tool("drift", "--repair");
  t.is(status, 2);
  t.regex(stderr, /to repair, each after what it waits for:\n/);
  t.regex(stderr, /there is no terminal to answer on/);
  t.deepEqual(ran(), []);
});

test.serial("a repair of a name runs that step alone", async (t) => {
  const { status, stdout } = await tool(
    ...["drift", "--repair", "haproxy-configure-ctl2", "--yes"],
  );
  t.is(status, 1, "the rest is still there");
  t.deepEqual(ran(), ["haproxy-configure-ctl2"], stdout);
  t.regex(fs.readFileSync(world.hostPath("ctl2", HAPROXY), "utf8"), /retries 3/);
});

test.serial(
  "a repair runs what has drifted, and nothing else; then all is as it was applied",
  async (t) => {
    const left = names(await drift(t));
    t.false(left.includes("haproxy-configure-ctl2"));
    const { status, stdout, stderr } = await tool("drift", "--repair", "--yes");
    t.is(status, 0, stdout + stderr);
    t.deepEqual(
      ran(),
      left.filter((name) => !name.startsWith("registration-")),
    );
    t.regex(keystone("GET"), /Accounts of the cloud's own services/);
    const report = await drift(t);
    t.deepEqual(report.drift, []);
  },
);

test.serial("an update after a repair runs no step", async (t) => {
  world.received();
  const outcome = await up("--expect-no-changes");
  t.is(outcome.status, 0, outcome.stdout + outcome.stderr);
  t.deepEqual(ran(), []);
});

test.serial("a configuration that was changed since is not brought by a repair", async (t) => {
  const changed = structuredClone(options);
  set(changed, "haproxy.interMs", 1000);
  await configure(changed);
  fs.appendFileSync(world.hostPath("ctl2", HAPROXY), "# mine\n");
  const { status, stderr } = await tool("drift", "--repair", "--yes");
  t.is(status, 2);
  t.regex(
    stderr,
    /error: haproxy-configure-ctl2 has changes that `up` has not applied yet. .* then `\.\/cloud up -s drift`/,
  );
  t.deepEqual(ran(), []);
});

test.serial("a repair leaves a recorded update to the next up", async (t) => {
  const changed = structuredClone(options);
  set(changed, "updates", recordedUpdate(project, STACK));
  await configure(changed);
  fs.appendFileSync(world.hostPath("ctl2", HAPROXY), "# mine\n");
  const { status, stdout, stderr } = await tool("drift", "--repair", "--yes");
  t.is(status, 0, stdout + stderr);
  t.deepEqual(ran(), ["haproxy-configure-ctl2"]);
  t.regex((await tool("preview")).stdout, /\+ updates-configure +ctl1 ctl2/);
});
