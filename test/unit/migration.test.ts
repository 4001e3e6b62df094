import { readdirSync } from "node:fs";
import * as path from "node:path";
import test from "ava";
import { resolveSource, withFiles } from "../../components/config";
import { BEFORE_THE_RECORD } from "../../components/config/first-values";
import { CLOUD, deployedCloud, withinCloud } from "../../components/core/state";
import { migrateOptions } from "../../components/migration/options";
import { type Deployment, isOlder, migrateState } from "../../components/migration/state";
import { readRecording, RECORDINGS } from "../engine/released/site";
import { BUILT_IN } from "../../components/services";
import { type Options, project, readStackFile, set } from "../fixtures/config/fixtures";
import { planOf, stepsOf } from "./support/plan";

// What earlier versions stored, after `./cloud migrate`. test/engine/released.test.ts runs the command, and previews the result.

const ROOT = path.join(__dirname, "../..");
const RELEASED = "test/fixtures/config/406dae8";

function stack(name: string, changes: Options = {}): Options {
  const options = readStackFile(`${RELEASED}/Pulumi.${name}.yaml`);
  for (const [option, value] of Object.entries(changes)) set(options, option, value);
  return options;
}

function resolved(options: Options): ReturnType<typeof resolveSource> {
  return resolveSource(withFiles(BUILT_IN, options, ROOT), { project, stack: "dev" });
}

const warned = (options: Options): string[] =>
  resolved(options).warnings.map((line) => line.split(":")[1]!);

const migrated = (options: Options, hasCompute = true) =>
  migrateOptions(options, hasCompute, BEFORE_THE_RECORD);

for (const file of readdirSync(path.join(ROOT, RELEASED))) {
  test(`its example ${file} is accepted after the migration, and keeps its release`, (t) => {
    const { cloud, warnings } = resolved(migrated(readStackFile(`${RELEASED}/${file}`)).options);
    t.deepEqual(warnings, []);
    t.like(cloud, { release: "2025.1", security: { tls: "off" } });
  });
}

const MOVED = {
  "keystone.allowExpiredWindowSeconds": [86400, "keystone", "allow_expired_window = 86400"],
  "keystone.debug": [true, "keystone", "debug = true"],
  "keystone.tokenExpirationSeconds": [7200, "keystone", "expiration = 7200"],
  "neutron.debug": [true, "neutron", "debug = true"],
  "nova.debug": [true, "nova-compute", "debug = true"],
  "nova.discoverHostsSeconds": [45, "nova", "discover_hosts_in_cells_interval = 45"],
  "nova.reportIntervalSeconds": [7, "nova-compute", "report_interval = 7"],
  "nova.serviceDownSeconds": [35, "nova", "service_down_time = 35"],
} as const;
const ALL = Object.fromEntries(Object.entries(MOVED).map(([name, [value]]) => [name, value]));

test.serial("each option with a successor reaches the hosts after the migration", async (t) => {
  const { options } = migrated(stack("dev", ALL));
  const documents = stepsOf(await planOf(options)).map(({ document }) => document);
  for (const [option, [, service, text]] of Object.entries(MOVED)) {
    const own = documents.filter(({ step }) => step.service === service);
    t.true(JSON.stringify(own).includes(text), option);
  }
  t.deepEqual(migrated(options), { options, lines: [], mistakes: [] });
});

test("each option that goes has a line, also in a block that is written as JSON", (t) => {
  const given = {
    galera: '{"evs": {}, "gcacheMiB": 256}',
    nova: { debug: true },
    release: "2026.1",
  };
  t.deepEqual(migrated(given, false), {
    options: {
      capacity: { spareHosts: 0 },
      galera: { gcacheMiB: 256 },
      release: "2026.1",
      security: { tls: "off" },
    },
    lines: [
      "remove nova.debug. It has no effect without compute hosts",
      "remove galera.evs. The cloud gets timeouts that follow corosync.token",
      'set security.tls to "off", which the cloud has',
      "set capacity.spareHosts to 0, which the cloud has",
    ],
    mistakes: [],
  });
});

test("an option may not contradict its successor", (t) => {
  const config = { "nova.conf": { DEFAULT: { debug: false } } };
  t.like(migrated({ nova: { debug: true }, config }).mistakes, [
    {
      path: "nova.debug",
      what: 'its successor config["nova.conf"].DEFAULT.debug has another value',
    },
  ]);
});

test("values that an older cloud has to keep are a warning", (t) => {
  const kept = { "haproxy.interMs": 5000, "secretVersions.ceph-mon": 2 };
  t.deepEqual(warned(stack("dev", kept)), Object.keys(kept));
});

for (const file of readdirSync(RECORDINGS)) {
  const name = file.replace(".json.br", "");
  test(`the state of ${name} has today's form after one migration`, (t) => {
    const before = readRecording(name).state.deployment;
    t.is(isOlder(before), !name.startsWith("d0b33afd"));
    const { deployment } = migrateState(before, { seedFingerprints: { 1: "a" } });
    t.false(isOlder(deployment));
    const contents = ({ resources }: Deployment) =>
      resources
        .filter(({ type }) => type !== CLOUD)
        .map(({ id, inputs, outputs, urn }) =>
          JSON.stringify([withinCloud(urn), id, inputs, outputs]),
        );
    t.deepEqual(contents(deployment), contents(before));
    const seen = new Set<string | undefined>([undefined]);
    const dangling = deployment.resources.flatMap((each) => {
      const { deletedWith, dependencies = [], parent, provider, urn } = each;
      seen.add(urn);
      const named = [deletedWith, parent, provider?.replace(/::[^:]*$/, ""), ...dependencies];
      return named.filter((other) => !seen.has(other));
    });
    t.deepEqual(dangling, []);
  });
}

test("a state from before the network for migrations gets the management network", (t) => {
  const { deployment } = migrateState(readRecording("a54220de-lab").state.deployment, {});
  const { hosts, layout, networks } = deployedCloud(deployment.resources)!;
  t.is(layout!.migration, "management");
  t.deepEqual(networks!.migration, networks!.management);
  t.is(hosts![0]!.addresses.migration, "10.77.0.11");
});

test("a default that changed refuses no stack", (t) => {
  const { ceph } = resolved(stack("dev", { "ceph.heartbeatSeconds": 2 })).cloud;
  t.like(ceph, { heartbeatSeconds: 2, heartbeatGraceSeconds: 6 });
  const threads = { backend: "libvirt", keystone: undefined, workers: { apiThreads: 64 } };
  t.deepEqual(warned(stack("dev", threads)), ["galera.maxConnections"]);
});

test("too few of Nova's heartbeats are a warning", (t) => {
  const config = { "compute/nova.conf": { DEFAULT: { report_interval: 30 } } };
  t.regex(resolved(stack("dev", { config })).warnings.join(), /60 is less .* use 90 or more/);
});
