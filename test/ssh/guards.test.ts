import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import test, { type ExecutionContext } from "ava";
import { BEFORE_THE_RECORD } from "../../components/config/first-values";
import { eventually } from "../../components/access/openstack";
import { nameOf, type ResourceState } from "../../components/core/state";
import { Project } from "../engine/support/engine";
import { type Options, parsedCloud, readStackFile, set } from "../fixtures/config/fixtures";
import { finish } from "../unit/support/runner";
import { command } from "./support/command";
import { recordedUpdate } from "./support/update";
import { resourceName, World } from "./support/world";

// The guards under plain `pulumi up`, without its preview and with --continue-on-error: only the program can stop it.

const STACK = "guards";
const options = readStackFile("Pulumi.controllers.yaml");
const UP = ["up", "--yes", "--skip-preview", "--continue-on-error", "--stack", STACK];

let project: Project;
let world: World;

test.before(async () => {
  project = await Project.open(STACK, BEFORE_THE_RECORD);
  world = await World.open(project, parsedCloud(options, STACK));
});

test.after.always(() => {
  (world as World | undefined)?.close();
  (project as Project | undefined)?.close();
});

const stackFile = () => path.join(project.work, `Pulumi.${STACK}.yaml`);

async function configure(changes: Record<string, unknown> = {}, base: Options = options) {
  const changed = structuredClone(base);
  for (const [option, value] of Object.entries(changes)) set(changed, option, value);
  fs.copyFileSync(await project.seededFile(STACK, "guards", changed), stackFile());
}

async function up(...variables: string[]) {
  const { status, stdout, stderr } = await project.run(
    [...world.enter, "env", ...variables],
    ...UP,
  );
  return { status, said: stdout + stderr, ran: world.received().map(resourceName).sort() };
}

async function exported() {
  const { stdout } = await project.pulumi("stack", "export", "--show-secrets", "--stack", STACK);
  return JSON.parse(stdout) as { deployment: { resources?: ResourceState[] } };
}

const resources = async () =>
  ((await exported()).deployment.resources ?? []).filter(
    // A first update makes the stack itself.
    ({ outputs, type }) => type !== "pulumi:pulumi:Stack" || outputs,
  );

/** It says why, without a stack trace, and changes no host, no lab and nothing in the state. */
async function refuses(t: ExecutionContext, reason: RegExp, ...variables: string[]) {
  const before = await resources();
  world.lab();
  const { status, said, ran } = await up(...variables);
  t.not(status, 0);
  t.regex(said, reason);
  t.notRegex(said, /\n\s+at |promises? (was|were) still active/);
  t.deepEqual([ran, world.lab()], [[], []]);
  const after = await resources();
  t.deepEqual(
    after.filter((each, i) => !isDeepStrictEqual(each, before[i])).map(({ urn }) => urn),
    [],
  );
  t.is(after.length, before.length);
}

const metal = readStackFile("Pulumi.production.example.yaml");
delete metal.tls;

async function configureMetal() {
  await configure({}, metal);
  await project.pulumi(
    ...[
      "config",
      "set",
      "--stack",
      STACK,
      "--secret",
      "--path",
      "secrets.pacemaker-bmc",
      "of-a-test-123456",
    ],
  );
}

test.serial("mandatory rules: bare metal without TLS", async (t) => {
  await configureMetal();
  await refuses(t, /tls\.certificate: expected a certificate for the public APIs, got none/);
});

test.serial("precheck: servers that don't answer", async (t) => {
  await configureMetal();
  await refuses(t, /ctl1 +ERROR[^]*the precheck found errors/, "OPENSTACK_HA_SKIP=policies");
});

test.serial("too few workers for a new cloud", async (t) => {
  await configure();
  await refuses(t, /3 or more at once, got 2\. Fix: add --parallel 64/, "PULUMI_PARALLEL=2");
});

test.serial("a proxy that would see the admin's password", async (t) => {
  await refuses(t, /Fix: add 10\.81\.0\.10 to NO_PROXY/, "HTTP_PROXY=http://127.0.0.1:9");
});

test.serial("another project's lab of the same name", async (t) => {
  const lab = path.join(project.labState, "labs", STACK);
  fs.mkdirSync(lab, { recursive: true });
  fs.writeFileSync(path.join(lab, "lab.json"), '{"project": "other"}');
  await refuses(t, /the project other has a lab named guards/);
  t.is((await command(project, world, "destroy", "--stack", STACK)).status, 0);
  t.deepEqual(world.lab(), [], "nor does destroy touch it");
  fs.rmSync(lab, { recursive: true });
});

test.serial(
  "a good change is applied, and ends with credentials and the health check",
  async (t) => {
    const { status, said, ran } = await up();
    t.is(status, 0, said);
    t.true(ran.length > 60);
    t.regex(said, /all \d+ checks passed/);
    t.true(fs.existsSync(path.join(project.work, ".cloud", STACK, "openrc")));
  },
);

test.serial("host changes: another id, which can't be skipped", async (t) => {
  await configure({ "hosts[1].id": 22 });
  await refuses(t, /ctl2 was deployed with id 12, and now has 22/);
  await refuses(t, /hosts can't be skipped/, "OPENSTACK_HA_SKIP=hosts");
  const { status, stderr } = await command(project, world, "up", "--stack", STACK);
  t.is(status, 2);
  t.regex(stderr, /ctl2 was deployed with id 12/);
});

test.serial(
  "quorum: a reinstall while the host runs, and another controller is unhealthy",
  async (t) => {
    await configure({ "hosts[1].rebuild": 2 });
    world.unhealthy("mariadb-ctl1");
    world.online("ctl2");
    await refuses(t, /ctl1 mariadb: it was ordered to be unhealthy[^]*ctl2 is online in Pacemaker/);
    const preview = await project.run(world.enter, "preview", "--stack", STACK);
    t.is(preview.status, 0, "a preview asks no host");
    t.regex(preview.stdout, /quorum: 2 of 3 controllers are left/);
    world.unhealthy();
  },
);

test.serial("a new version of a key that can't be rotated", async (t) => {
  await configure({ "secretVersions.rabbitmq-cookie": 2 });
  await refuses(t, /rabbitmq-cookie: this key can't be rotated alone, and the cloud has version 1/);
});

test.serial("a certificate of another key", async (t) => {
  await configure({ tls: readStackFile("Pulumi.production.example.yaml").tls });
  await refuses(t, /tls\.certificate: it doesn't match the private key/);
});

test.serial("a stack file that has lost its seed", async (t) => {
  fs.copyFileSync(project.configFile(STACK, "seedless", options), stackFile());
  await refuses(t, /expected the seed of this cloud .* Fix: restore the file/);
});

test.serial(
  "health: an unhealthy cloud fails the update, whose deletions are still made",
  async (t) => {
    await configure({ "hosts[2].state": "absent" });
    world.unhealthy("rabbitmq-ctl2");
    const { status, said } = await up("OPENSTACK_HA_HEALTH_SECONDS=1");
    t.not(status, 0);
    t.regex(said, /ctl2 rabbitmq: it was ordered to be unhealthy[^]*the cloud is not healthy/);
    t.false((await resources()).some(({ urn }) => nameOf(urn) === "haproxy-start-ctl3"));
    world.unhealthy();
    await configure();
    t.is((await up()).status, 0);
  },
);

/** Starts a command as a terminal does, and signals it while a step runs. */
async function interrupt(signal: NodeJS.Signals, step: string, ...line: string[]) {
  world.order("stall", step);
  const [program, ...args] = [...world.enter, "env", "-C", project.work, ...line];
  const child = spawn(program!, args, {
    env: project.environment,
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const ended = finish(child);
  const begun = () =>
    Promise.resolve(world.received().map(resourceName).includes(step) || undefined);
  await eventually("the step", 240, begun, 100);
  process.kill(-child.pid!, signal);
  const { status, stdout, stderr } = await ended;
  world.received();
  return { status, said: stdout + stderr };
}

test.serial("repair: a change that was killed half way, and is then taken back", async (t) => {
  await configure({ "secretVersions.keystone-db": 2 });
  await interrupt("SIGKILL", "keystone-configure-ctl1", "pulumi", ...UP);
  await project.pulumi("cancel", "--yes", "--stack", STACK);
  await configure({ consent: ["remove secretVersions.keystone-db"] });
  const { status, said, ran } = await up();
  t.is(status, 0, said);
  for (const step of ["base-secrets-ctl1", "keystone-configure-ctl1", "keystone-start-ctl1"])
    t.true(ran.includes(step), step);
  t.false(ran.includes("haproxy-start-ctl1"));
  t.deepEqual((await up()).ran, []);
});

test.serial("Ctrl-C prints what to do next", async (t) => {
  await configure({ "haproxy.fall": 3 });
  const plain = await interrupt("SIGINT", "haproxy-configure-ctl1", "pulumi", ...UP);
  t.regex(plain.said, /To finish the change, run pulumi up again/);
  await configure({ "haproxy.fall": 4 });
  const own = await interrupt(
    "SIGINT",
    "haproxy-configure-ctl1",
    "node",
    "cli/openstack-ha.js",
    "up",
    "--stack",
    STACK,
  );
  t.is(own.status, 1);
  t.regex(own.said, /To finish the change, run \.\/cloud up -s guards again/);
  t.notRegex(own.said, /run pulumi up|rpc error/);
  t.is((await up()).status, 0);
});

test.serial("repair: what a killed update made in the API without a note", async (t) => {
  const file = [...project.stateFiles().keys()].find((name) => name.endsWith(`/${STACK}.json`))!;
  const full = path.join(project.folder, "backend", file);
  const state = JSON.parse(fs.readFileSync(full, "utf8")) as {
    checkpoint: { latest: { resources: ResourceState[]; pending_operations: unknown[] } };
  };
  const { latest } = state.checkpoint;
  const made = latest.resources.find(({ urn }) => nameOf(urn) === "registration-project-service")!;
  latest.resources = latest.resources.filter((each) => each !== made);
  latest.pending_operations = [{ type: "creating", resource: { ...made, id: undefined } }];
  fs.writeFileSync(full, JSON.stringify(state));
  const { status, said } = await up();
  t.is(status, 0, said);
  t.regex(said, /removed registration-project-service, left by an interrupted run/);
  t.notRegex((await up()).said, /left by an interrupted run/);
});

test.serial("updates: a skipped one stays due, and an installed one stays done", async (t) => {
  await configure({ updates: recordedUpdate(project, STACK) });
  const updated = async (...variables: string[]) => {
    const { status, said, ran } = await up(...variables);
    t.is(status, 0, said);
    return [...new Set(ran.filter((step) => step.startsWith("memcached-update-")))];
  };
  t.deepEqual(await updated("OPENSTACK_HA_SKIP=updates"), []);
  t.deepEqual(await updated(), ["memcached-update-ctl1", "memcached-update-ctl2"]);
  t.deepEqual((await up("OPENSTACK_HA_SKIP=updates")).ran, []);
  t.deepEqual(await updated(), []);
});
