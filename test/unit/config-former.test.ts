import { readdirSync } from "node:fs";
import * as path from "node:path";
import test from "ava";
import { resolveSource, withFiles } from "../../components/config";
import type { FORMER } from "../../components/config/former";
import { BUILT_IN } from "../../components/services";
import { type Options, project, readStackFile, set } from "../fixtures/config/fixtures";
import { planOf, stepsOf } from "./support/plan";

// What commit 406dae8 accepted still works.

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

for (const file of readdirSync(path.join(ROOT, RELEASED))) {
  test(`its example ${file} is accepted`, (t) => {
    t.deepEqual(
      warned(readStackFile(`${RELEASED}/${file}`)),
      file.includes("production") ? ["rabbitmq.diskFreeLimitMiB"] : [],
    );
  });
}

// prettier-ignore
const EFFECTS: Record<keyof typeof FORMER, [value: unknown, service: string, ...texts: string[]]> = {
  "corosync.tokenCoefficient": [325, "pacemaker", "token_coefficient: 325"],
  "database.recycleSeconds": [900, "glance", "connection_recycle_time = 900"],
  "database.timeoutSeconds": [45, "nova", "read_timeout=45&write_timeout=45"],
  "galera.evs": [{ suspectTimeout: "PT2.5S", installTimeout: "PT4S" }, "mariadb", "install_timeout=PT4S; evs.keepalive_period=PT0.5S; evs.suspect_timeout=PT2.5S"],
  "haproxy.checkTimeout": ["2s", "haproxy", "timeout check 2s"],
  "haproxy.clientTimeout": ["90s", "haproxy", "timeout client 90s"],
  "haproxy.connectTimeout": ["1500ms", "haproxy", "timeout connect 1500ms"],
  "haproxy.databaseTimeout": ["2h", "haproxy", "timeout client 2h", "timeout server 2h"],
  "haproxy.interMs": [5000, "haproxy", "inter 5000ms fall"],
  "haproxy.observedCheckTimeout": ["8s", "haproxy", "timeout check 8s"],
  "haproxy.observedInterMs": [3500, "haproxy", "inter 17500ms downinter 3500ms"],
  "haproxy.patientTimeout": ["3h", "haproxy", "timeout tunnel 3h"],
  "keystone.allowExpiredWindowSeconds": [86400, "keystone", "allow_expired_window = 86400"],
  "keystone.debug": [true, "keystone", "debug = true"],
  "keystone.tokenExpirationSeconds": [7200, "keystone", "expiration = 7200"],
  "memcached.deadRetrySeconds": [45, "nova", "memcache_dead_retry = 45", "pool_dead_retry = 45"],
  "memcached.socketTimeoutMs": [2400, "nova", "memcache_socket_timeout = 2.4", "pool_socket_timeout = 2"],
  "neutron.debug": [true, "neutron", "debug = true"],
  "nova.debug": [true, "nova-compute", "debug = true"],
  "nova.discoverHostsSeconds": [45, "nova", "discover_hosts_in_cells_interval = 45"],
  "nova.reportIntervalSeconds": [7, "nova-compute", "report_interval = 7"],
  "nova.serviceDownSeconds": [35, "nova", "service_down_time = 35"],
  "pacemaker.clusterRecheckSeconds": [90, "pacemaker", "cluster-recheck-interval=90s"],
  "pacemaker.failureTimeoutSeconds": [120, "pacemaker", "failure-timeout value=120s"],
  "pacemaker.migrationThreshold": [2, "pacemaker", "migration-threshold value=2"],
  "rabbitmq.diskFreeLimitMiB": [256, "rabbitmq", "disk_free_limit.absolute = 256MiB"],
  "secretVersions.ceph-admin": [2, "ceph", "ceph-admin:2"],
  "secretVersions.ceph-cinder": [2, "ceph", "ceph-cinder:2"],
  "secretVersions.ceph-mon": [2, "ceph", "ceph-mon:2"],
  "secretVersions.rabbitmq-cookie": [2, "rabbitmq", "rabbitmq-cookie:2"],
};
const ALL = Object.fromEntries(Object.entries(EFFECTS).map(([name, [value]]) => [name, value]));

test.serial("each former option reaches the hosts, with one warning", async (t) => {
  const options = stack("dev", ALL);
  t.deepEqual(warned(options), Object.keys(EFFECTS));
  const documents = stepsOf(await planOf(options)).map(({ document }) => document);
  for (const [option, [, service, ...texts]] of Object.entries(EFFECTS)) {
    const own = documents.filter(({ step }) => step.service === service);
    const withoutQuotes = JSON.stringify(own).replace(/\\?"/g, "");
    for (const text of texts) t.true(withoutQuotes.includes(text), `${option}: ${text}`);
  }
});

test("a cloud without Nova accepts Nova's former options", (t) => {
  t.deepEqual(Object.keys(resolved(stack("controllers", ALL)).cloud.config), ["keystone.conf"]);
});

test("the warning names the successor", (t) => {
  t.deepEqual(resolved(stack("dev", { "nova.debug": true })).warnings, [
    "openstack-ha:nova.debug: this option still works, but is deprecated. Fix: set `config: {nova.conf: {DEFAULT: {debug: …}}}` instead",
  ]);
});

test("a former option has its former limits, and may not contradict its successor", (t) => {
  const config = { "nova.conf": { DEFAULT: { debug: false } } };
  for (const [changes, message] of [
    [{ "rabbitmq.diskFreeLimitMiB": 1 }, /diskFreeLimitMiB: 1 is too small\. Fix: use 50 to/],
    [{ "galera.evs.suspectTimout": "PT2S" }, /did you mean suspectTimeout/],
    [{ "galera.evs.keepalivePeriod": "PT1S" }, /more than a third of suspectTimeout/],
    [{ "haproxy.checkTimeout": "1s" }, /1s is too short/],
    [{ "haproxy.databaseTimeout": "5m" }, /HAProxy would close connections/],
    [{ "nova.debug": true, config }, /config\["nova.conf"\].DEFAULT.debug has another value/],
  ] as const)
    t.throws(() => resolved(stack("dev", changes)), { message });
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
