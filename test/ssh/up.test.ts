import { setTimeout } from "node:timers/promises";
import test from "ava";
import { BEFORE_THE_RECORD } from "../../components/config/first-values";
import { servicesIn } from "../../components/core/catalogue";
import { plainSecrets } from "../../components/secrets";
import { BUILT_IN } from "../../components/services";
import { parsedCloud, readStackFile, set, type Options, SEED } from "../fixtures/config/fixtures";
import { eventually } from "../../components/access/openstack";
import { nameOf } from "../../plan/plan";
import { Project, tellTales, type Outcome } from "../engine/support/engine";
import { resourceName, World, type Received } from "./support/world";

// The life of a stack in the real engine with the real plugins, where hosts only take note of what they are sent: what runs,
// in which order, how often, and what is kept of it.

const STACK = "life";
// Controllers alone: the double of Keystone has no other service behind it.
const options = readStackFile("Pulumi.controllers.yaml");
const cloud = parsedCloud(options, STACK);
const secrets = plainSecrets(cloud, SEED);

let project: Project;
let world: World;
/** All that any run said. */
let said = "";

test.before(async () => {
  project = await Project.open(STACK, BEFORE_THE_RECORD);
  world = await World.open(project, cloud);
});

test.after.always(() => {
  (world as World | undefined)?.close();
  (project as Project | undefined)?.close();
});

async function pulumi(...args: string[]): Promise<Outcome> {
  const outcome = await project.run(world.enter, ...args);
  said += outcome.stdout + outcome.stderr;
  return outcome;
}

async function up(changed: Options = options, ...flags: string[]): Promise<Outcome> {
  const file = await project.seededFile(STACK, "life", changed);
  return pulumi("up", "--yes", "--skip-preview", "--stack", STACK, "--config-file", file, ...flags);
}

const named = ({ what, host }: Received): string => `${what}-${host}`;

interface State {
  readonly deployment: {
    /** Not there if there is none. */
    readonly resources?: readonly {
      readonly urn: string;
      readonly type: string;
      readonly dependencies?: readonly string[];
      readonly outputs?: Readonly<Record<string, unknown>>;
    }[];
  };
}

async function state(): Promise<NonNullable<State["deployment"]["resources"]>> {
  const { status, stdout, stderr } = await project.pulumi("stack", "export", "--stack", STACK);
  if (status !== 0) throw new Error(stderr);
  return (JSON.parse(stdout) as State).deployment.resources ?? [];
}

let history: Received[] = [];

test.serial(
  "a step that fails stops what hangs on it, is not repeated, and says why; a lost connection is repeated",
  async (t) => {
    world.order("fail", "rabbitmq-start-ctl2");
    world.order("drop", "memcached-configure-ctl1");
    const outcome = await up();
    t.not(outcome.status, 0);
    t.regex(
      outcome.stdout + outcome.stderr,
      /rabbitmq-start on ctl2: expected success, got the order to fail; run it again/,
    );
    history = world.received();
    const times = (name: string): number => history.filter((each) => named(each) === name).length;
    t.is(times("rabbitmq-start-ctl2"), 1, "what failed is not repeated");
    t.is(times("memcached-configure-ctl1"), 2, "what was cut off is");
    t.is(times("memcached-configure-ctl2"), 1);
    t.true(world.lab().length > 0);
  },
);

test.serial("the next update does the rest, and nothing twice", async (t) => {
  const outcome = await up();
  t.is(outcome.status, 0, outcome.stdout + outcome.stderr);
  const rest = world.received();
  t.true(rest.some((each) => named(each) === "rabbitmq-start-ctl2"));
  const done = new Set(history.map(named));
  t.deepEqual(
    rest.map(named).filter((name) => done.has(name)),
    ["rabbitmq-start-ctl2"],
  );
  history = [...history, ...rest];
  // Every step, the runner and the secrets, of three hosts.
  const remote = (await state()).filter(({ type }) => type === "command:remote:Command");
  t.is(new Set(history.map(named)).size, remote.length);
});

test.serial("no step began before what it waits for had ended", async (t) => {
  const ended = new Map<string, bigint>();
  // Of those that were repeated, the last.
  for (const each of history) ended.set(resourceName(each), each.ended);
  let checked = 0;
  for (const { urn, dependencies = [] } of await state()) {
    const began = history.findLast((each) => resourceName(each) === nameOf(urn))?.began;
    for (const dependency of dependencies.map(nameOf)) {
      const end = ended.get(dependency);
      if (began === undefined || end === undefined) continue;
      t.true(end <= began, `${nameOf(urn)} began before ${dependency} ended`);
      checked++;
    }
  }
  t.true(checked > 200, `${checked} pairs`);
});

test.serial("a host that answers again within 30 s is used", async (t) => {
  const changed = structuredClone(options);
  set(changed, "haproxy.interMs", 1500);
  world.stop("ctl3");
  world.received();
  const running = up(changed, "--continue-on-error");
  // By now, steps of all hosts have begun.
  const isRunning = (): boolean => world.received().length > 0;
  await eventually("a step", 120, () => Promise.resolve(isRunning() || undefined), 100);
  await setTimeout(5000);
  await world.start("ctl3");
  const outcome = await running;
  t.is(outcome.status, 0, outcome.stdout + outcome.stderr);
});

test.serial(
  "a host that does not answer is reported once and costs 30 s; the others are changed",
  async (t) => {
    const changed = structuredClone(options);
    set(changed, "haproxy.interMs", 1000);
    world.received();
    world.stop("ctl3");
    const outcome = await up(changed, "--continue-on-error");
    await world.start("ctl3");
    t.not(outcome.status, 0);
    // Once when it happens, and once in the engine's summary.
    const [, summary = ""] = outcome.stdout.split(/^Diagnostics:$/m);
    t.deepEqual(summary.match(/ctl3 does not answer on .*\)/g), [
      "ctl3 does not answer on 10.81.0.13:22 (connection refused)",
    ]);
    t.deepEqual(world.received().map(named).sort(), [
      "haproxy-configure-ctl1",
      "haproxy-configure-ctl2",
    ]);
    // Pacemaker starts HAProxy once all controllers have its configuration.
    const rest = await up(changed);
    t.is(rest.status, 0, rest.stdout + rest.stderr);
    t.deepEqual(world.received().map(named).sort(), [
      "haproxy-configure-ctl3",
      ...["ctl1", "ctl2", "ctl3"].map((host) => `haproxy-start-${host}`),
    ]);
    // Twice that, for a busy machine.
    t.true(outcome.milliseconds < rest.milliseconds + 60_000, `${outcome.milliseconds} ms`);
  },
);

test.serial("a step that failed runs again if its change is taken back", async (t) => {
  const applied = structuredClone(options);
  set(applied, "haproxy.interMs", 1000);
  const changed = structuredClone(options);
  set(changed, "haproxy.interMs", 2000);
  world.order("fail", "haproxy-configure-ctl1");
  const failed = await up(changed, "--continue-on-error");
  t.not(failed.status, 0);
  world.received();
  const outcome = await up(applied);
  t.is(outcome.status, 0, outcome.stdout + outcome.stderr);
  t.deepEqual(
    world.received().map(resourceName).sort(),
    ["configure", "start"].flatMap((stage) =>
      ["ctl1", "ctl2", "ctl3"].map((host) => `haproxy-${stage}-${host}`),
    ),
  );
  t.is((await up(applied)).status, 0);
  t.deepEqual(world.received(), []);
});

test.serial("after a failed step nothing is deleted, and the next update finishes", async (t) => {
  const applied = structuredClone(options);
  set(applied, "haproxy.interMs", 1000);
  const ofTime = async (): Promise<string[]> =>
    (await state()).map(({ urn }) => nameOf(urn)).filter((name) => name.startsWith("time-"));
  const added = await up({ ...applied, time: { enabled: true, servers: ["10.81.0.1"] } });
  t.is(added.status, 0, added.stdout + added.stderr);
  const before = await ofTime();
  t.true(before.includes("time-install-ctl1"));

  world.order("fail", "time-stop-ctl1");
  t.is((await up(applied, "--continue-on-error")).status, 1);
  const stopped = ["time-stop-ctl2", "time-stop-ctl3"];
  t.deepEqual((await ofTime()).sort(), [...before, ...stopped].sort());

  const rest = await up(applied, "--continue-on-error");
  t.is(rest.status, 0, rest.stdout + rest.stderr);
  t.deepEqual((await ofTime()).sort(), ["time-stop-ctl1", ...stopped]);
  world.received();
});

test.serial(
  "a secret in a new version is brought, and those that use it run again, each once",
  async (t) => {
    const changed = structuredClone(options);
    set(changed, "haproxy.interMs", 1000);
    set(changed, "secretVersions.keystone-db", 2);
    const outcome = await up(changed);
    t.is(outcome.status, 0, outcome.stdout + outcome.stderr);
    const received = world.received().map(resourceName).sort();
    t.deepEqual(
      received,
      ["base-secrets", "keystone-bootstrap", "keystone-configure", "keystone-start"].flatMap(
        (step) => ["ctl1", "ctl2", "ctl3"].map((host) => `${step}-${host}`),
      ),
    );
  },
);

test.serial(
  "what is kept of a stack has no secret in clear, nor has anything that was said",
  async (t) => {
    const rotated = new Map([
      ...secrets,
      ...[...plainSecrets({ ...cloud, secretVersions: { "keystone-db": 2 } }, SEED)].map(
        ([name, value]): [string, string] => [`${name}, rotated`, value],
      ),
      ["the seed", SEED],
    ]);
    const files = project.stateFiles();
    t.true([...files.keys()].some((file) => file.includes(".pulumi/history")));
    t.true(
      [...files.values()].some((text) => text.includes("timeout connect 1s")),
      "states have the texts of steps",
    );
    const { stdout: exported } = await project.pulumi("stack", "export", "--stack", STACK);
    const { stdout: outputs } = await project.pulumi("stack", "output", "--json", "--stack", STACK);
    for (const [where, text] of [
      ...files,
      ["the export", exported],
      ["outputs", outputs],
      ["output", said],
    ] as const) {
      for (const [name, part] of tellTales(rotated))
        t.false(text.includes(part), `${name} is in ${where}`);
    }
    t.deepEqual((JSON.parse(outputs) as Record<string, unknown>).adminPassword, "[secret]");
    // The passphrase still reveals them, so this test would find a leak.
    const { stdout: opened } = await project.pulumi(
      ...["stack", "export", "--show-secrets", "--stack", STACK],
    );
    const unseen = tellTales(secrets).filter(([, part]) => !opened.includes(part));
    // Those of services that controllers alone do not have are nowhere, nor is what hypervisors are asked with, nor the key of a
    // certificate that there is none of, nor those of ACME and of the monitoring.
    const names = new Set(servicesIn(cloud).map(({ name }) => name));
    const others = BUILT_IN.services.filter(({ name }) => !names.has(name)).map(({ name }) => name);
    const isAbsent = (name: string): boolean =>
      ["acme-account", "libvirt-fence", "monitoring", "ssh-nova", "tls-public"].includes(name) ||
      others.some((other) => name === other || name.startsWith(`${other}-`));
    // The one that was rotated is there in its second version.
    t.deepEqual(
      [...new Set(unseen.map(([name]) => name))].filter((name) => !isAbsent(name)),
      ["keystone-db"],
    );
  },
);

test.serial(
  "a cloud is destroyed with its hosts: none of them is asked to undo anything",
  async (t) => {
    world.received();
    world.lab();
    const refused = await pulumi("destroy", "--yes", "--skip-preview", "--stack", STACK);
    t.not(refused.status, 0, "not by accident");
    t.deepEqual(world.lab(), []);
    await pulumi("state", "unprotect", "--all", "--yes", "--stack", STACK);
    const outcome = await pulumi("destroy", "--yes", "--skip-preview", "--stack", STACK);
    t.is(outcome.status, 0, outcome.stdout + outcome.stderr);
    t.deepEqual(world.received(), []);
    t.deepEqual(world.lab(), [
      "host --delete ctl1",
      "host --delete ctl2",
      "host --delete ctl3",
      `network --delete ${STACK}`,
    ]);
    t.deepEqual(await state(), []);
  },
);
