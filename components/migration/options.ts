import { formatPath, type Mistake } from "../config/errors";
import { decoded } from "../config/spelling";
import { isMap, type Options, type Path, valueAt, withValue } from "../config/tree";

/** Options from before 0.5.0, and what becomes of them. Pure. */

/** Each became this entry of `config`. */
const MOVED: Readonly<Record<string, readonly [file: string, section: string, option: string]>> = {
  "keystone.allowExpiredWindowSeconds": ["keystone.conf", "token", "allow_expired_window"],
  "keystone.debug": ["keystone.conf", "DEFAULT", "debug"],
  "keystone.tokenExpirationSeconds": ["keystone.conf", "token", "expiration"],
  "neutron.debug": ["neutron.conf", "DEFAULT", "debug"],
  "nova.debug": ["nova.conf", "DEFAULT", "debug"],
  "nova.discoverHostsSeconds": ["nova.conf", "scheduler", "discover_hosts_in_cells_interval"],
  "nova.reportIntervalSeconds": ["nova.conf", "DEFAULT", "report_interval"],
  "nova.serviceDownSeconds": ["nova.conf", "DEFAULT", "service_down_time"],
};

/** What the cloud gets instead of each. */
const DROPPED: Readonly<Record<string, string>> = {
  "corosync.tokenCoefficient": "corosync.token, for any number of controllers",
  "database.recycleSeconds": "600 s, or a service's connection_recycle_time in config",
  "database.timeoutSeconds": "60 s",
  "galera.evs": "timeouts that follow corosync.token",
  "haproxy.checkTimeout": "a timeout that follows the cloud's timers",
  "haproxy.clientTimeout": "haproxy.serverTimeout",
  "haproxy.connectTimeout": "a timeout that follows the cloud's timers",
  "haproxy.databaseTimeout": "1 h",
  "haproxy.observedCheckTimeout": "10 s",
  "haproxy.observedInterMs": "2000 ms",
  "haproxy.patientTimeout": "1 h",
  "memcached.deadRetrySeconds": "the built-in time, or a service's memcache_dead_retry in config",
  "memcached.socketTimeoutMs":
    "the built-in time, or a service's memcache_socket_timeout in config",
  "pacemaker.clusterRecheckSeconds": "60 s",
  "pacemaker.failureTimeoutSeconds": "60 s",
  "pacemaker.migrationThreshold": "3",
  "rabbitmq.diskFreeLimitMiB":
    "the watchdog's limit, which stops one controller's RabbitMQ instead of all messages",
};

const given = (options: Options, [block, ...rest]: Path): unknown =>
  valueAt(decoded(options[block!]), rest);

/** The names of those that the options have. */
export function formerOptions(options: Options): string[] {
  return Object.keys({ ...MOVED, ...DROPPED }).filter(
    (name) => given(options, name.split(".")) !== undefined,
  );
}

export interface MigratedOptions {
  readonly options: Options;
  /** One for each option that is removed or added. */
  readonly lines: readonly string[];
  /** Only the operator can decide these. */
  readonly mistakes: readonly Mistake[];
}

/**
 * @param hasCompute A cloud without compute hosts has only Keystone's file.
 * @param running The values of options that the running cloud has by a former default, by their names.
 */
export function migrateOptions(
  before: Options,
  hasCompute: boolean,
  running: Options = {},
): MigratedOptions {
  let options = before;
  const lines: string[] = [];
  const mistakes: Mistake[] = [];
  const set = ([block, ...rest]: Path, value: unknown): void => {
    const changed = withValue(decoded(options[block!]), rest, value);
    const isEmpty = isMap(changed) && Object.keys(changed).length === 0;
    options = withValue(options, [block!], isEmpty ? undefined : changed);
  };
  for (const name of formerOptions(before)) {
    const value = given(before, name.split("."));
    set(name.split("."), undefined);
    const successor = MOVED[name];
    if (!successor) lines.push(`remove ${name}. The cloud gets ${DROPPED[name]!}`);
    else if (!hasCompute && successor[0] !== "keystone.conf")
      lines.push(`remove ${name}. It has no effect without compute hosts`);
    else {
      const path = ["config", ...successor];
      if ((given(options, path) ?? value) !== value) {
        const what = `its successor ${formatPath(path)} has another value`;
        mistakes.push({ path: name, what, fix: "remove one of them" });
      }
      set(path, value);
      lines.push(`move ${name} to ${formatPath(path)}`);
    }
  }
  for (const [name, value] of Object.entries(running)) {
    if (given(options, name.split(".")) !== undefined) continue;
    set(name.split("."), value);
    lines.push(`set ${name} to ${JSON.stringify(value)}, which the cloud has`);
  }
  return { options, lines, mistakes };
}
