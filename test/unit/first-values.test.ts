import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { projectFiles } from "../../cli/operations/site";
import { type Cloud, parseSource, withFiles } from "../../components/config";
import { firstValuesIn } from "../../components/config/first-values";
import { NEWEST_RELEASE } from "../../components/config/release";
import { isSlowMachine } from "../../components/config/slow-machine";
import { BUILT_IN } from "../../components/services";
import { PACKAGE } from "../../components/util/paths";
import { CLOUD, type State } from "../../components/core/state";
import { checkFirstValues, firstValues } from "../../components/guards/first-values";
import { type Options, optionsOf, project, readStackFile } from "../fixtures/config/fixtures";
import { Site } from "./support/site";

const EMPTY: State = { resources: [], pending: [] };
const dev = readStackFile("Pulumi.dev.yaml");

function cloudIn(state: State, options: Options): Cloud {
  const source = {
    ...withFiles(BUILT_IN, options, PACKAGE),
    firstValues: firstValues(state, options),
  };
  return parseSource(source, { project, stack: "dev" });
}

/** With one step, and the outputs of the cloud's component. */
function deployed(outputs: Options): State {
  const urn = `urn:pulumi:dev::site::${CLOUD}`;
  const step = `${urn}$openstack-ha:hosts:Base$command:remote:Command::base-runner-ctl1`;
  return {
    resources: [
      { urn: `${urn}::cloud`, type: CLOUD, outputs },
      { urn: step, type: "command:remote:Command", custom: true },
    ],
    pending: [],
  };
}

test("a clone's stack file gives the cloud that init writes", (t) => {
  const files = projectFiles({ name: "site", stack: "dev", backend: "lab", keystoneOnly: false });
  const lab = { slowMachine: true };
  const cloud = cloudIn(EMPTY, { ...dev, lab });
  t.deepEqual(cloud, cloudIn(EMPTY, { ...optionsOf(files["Pulumi.dev.yaml"]!), lab }));
  t.like(cloud, { release: NEWEST_RELEASE, security: { tls: "required" } });
});

test("every example gives a new cloud the newest release and TLS", (t) => {
  const examples = fs
    .readdirSync(path.join(PACKAGE, "examples"))
    .filter((name) => name !== "extension")
    .map((name) => `examples/${name}`);
  for (const file of [...examples, "Pulumi.production.example.yaml", "Pulumi.libvirt.yaml"])
    if (file.endsWith(".yaml"))
      t.like(
        cloudIn(EMPTY, readStackFile(file)),
        { release: NEWEST_RELEASE, security: { tls: "required" } },
        file,
      );
});

test("a cloud from before the record keeps Debian's release, clear text, its timers and its old rows", (t) => {
  for (const outputs of [{}, { firstValues: {} }])
    t.like(cloudIn(deployed(outputs), dev), {
      release: "2025.1",
      security: { tls: "off" },
      housekeeping: { keepDeletedDays: 36500 },
      timeFactor: 1,
    });
});

test("an option that is removed goes back to what the cloud began with", (t) => {
  const security = { tls: "off" };
  const first = cloudIn(EMPTY, { ...dev, release: "2025.1", security, lab: { slowMachine: true } });
  const state = deployed({ firstValues: firstValuesIn(first) });
  t.is(cloudIn(state, { ...dev, release: "2026.1" }).release, "2026.1");
  t.deepEqual(cloudIn(state, dev), first);
});

test("the hosts' certificates don't end, whatever the cloud began with", (t) => {
  const recorded = { release: "2026.1", "security.certificatesUntil": "2029-01" };
  for (const state of [EMPTY, deployed({}), deployed({ firstValues: recorded })])
    t.is(cloudIn(state, dev).security.certificatesUntil, "2099-12");
});

test("a new cloud on bare metal has monitoring and encrypted OSDs, and a running one stays as it is", (t) => {
  const options = { ...readStackFile("examples/three-servers.yaml"), monitoring: undefined };
  const running = deployed({ firstValues: { release: "2026.1", "security.tls": "required" } });
  for (const [state, on] of [
    [EMPTY, true],
    [running, false],
  ] as const)
    t.like(cloudIn(state, options), {
      safeDefaults: on,
      monitoring: { enabled: on },
      ceph: { encrypt: on },
      housekeeping: { keepDeletedDays: 90 },
    });
});

test("a lab can have the timers of real servers, also on a slow machine, and stays small", (t) => {
  t.like(cloudIn(EMPTY, { ...dev, lab: { serverTimers: true, slowMachine: true } }), {
    timeFactor: 1,
    timeouts: { short: false },
    corosync: { token: 3000 },
    ceph: { heartbeatGraceSeconds: 20, osdMemoryMiB: 896 },
    instanceHa: { silentSeconds: 60 },
  });
});

test("a slow machine changes a lab's timers, except those that the stack sets", (t) => {
  const slow = cloudIn(EMPTY, { ...dev, lab: { slowMachine: true }, corosync: { token: 700 } });
  t.like(slow, { timeFactor: 3, corosync: { token: 700 }, haproxy: { interMs: 2000, fall: 2 } });
  t.like(cloudIn(EMPTY, { ...dev, lab: { slowMachine: false } }), {
    timeFactor: 1,
    corosync: { token: 500 },
  });
  const machines = [
    [1, 15],
    [2, 44],
    [2, 20],
    [4, 44],
  ] as const;
  t.deepEqual(
    machines.map(([cores, sampleMs]) => isSlowMachine(cores, sampleMs)),
    [true, true, false, false],
  );
});

test.serial(
  "servers that a forgotten state may have deployed need a precheck or a release",
  (t) => {
    const options = readStackFile("examples/three-servers.yaml");
    const check = (given: Options) => () => {
      checkFirstValues(cloudIn(EMPTY, given), EMPTY, given);
    };
    t.notThrows(check(options));
    process.env.OPENSTACK_HA_SKIP = "precheck";
    t.teardown(() => delete process.env.OPENSTACK_HA_SKIP);
    t.throws(check(options), { message: /\nrelease, security.tls: without the precheck/ });
    t.notThrows(check({ ...options, release: "2025.1", security: { tls: "off" } }));
  },
);

test("without Pulumi, a file with a seed is of an older cloud, and one without is new", async (t) => {
  const text = fs.readFileSync(path.join(PACKAGE, "cli/templates/lab.yaml"), "utf8");
  const releases = [text, `${text}  openstack-ha:seed: {secure: "v1:abc"}\n`].map(async (each) => {
    const { stdout } = await new Site(t, each).config("check --json");
    return (JSON.parse(stdout) as { configuration: Cloud }).configuration.release;
  });
  t.deepEqual(await Promise.all(releases), [NEWEST_RELEASE, "2025.1"]);
});
