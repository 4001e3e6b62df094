import { z } from "zod";
import { formatPath, type Mistake } from "./errors";
import { haproxyDuration, integer, text } from "./primitives";
import { type Options, valueAt, withValue } from "./tree";

/** What an earlier release accepted. All of it keeps its effect, with a warning. */

type Successor = readonly [file: string, section: string, option: string];

/** An option that became an entry of `config`. */
function moved<T extends z.ZodType>(
  schema: T,
  ...successor: Successor
): { schema: T; successor: Successor; advice: string } {
  const [file, section, option] = successor;
  const advice = `set \`config: {${file}: {${section}: {${option}: …}}}\` instead`;
  return { schema, successor, advice };
}

/** An option that `config` can't express. Its service reads it from `Cloud.former`. */
function kept<T extends z.ZodType>(schema: T, successor: string): { schema: T; advice: string } {
  return { schema, advice: `remove it, to get ${successor}` };
}

/** Values of a current option that are unwise. */
function above(limit: number, what: string, advice: string): Unwise {
  return { limit, what, advice };
}

interface Unwise {
  readonly limit: number;
  readonly what: string;
  readonly advice: string;
}

const period = text(
  /^PT\d+(?:\.\d{1,3})?S$/,
  "is not a period as Galera writes it",
  "write seconds such as PT1.5S",
);

/** Galera limits each of these by the others, so they keep their former defaults together. */
const evs = z.strictObject({
  keepalivePeriod: period.default("PT0.5S"),
  inactiveCheckPeriod: period.default("PT0.25S"),
  suspectTimeout: period.default("PT1.5S"),
  inactiveTimeout: period.default("PT15S"),
  installTimeout: period.default("PT7.5S"),
});

const BUILT_IN = "the built-in value";

const FIXED_KEY = above(
  1,
  "a running cloud can't rotate this key, and another version breaks it",
  "keep the version that the cloud was first deployed with. For a new cloud, remove it",
);

// prettier-ignore
export const FORMER = {
  "corosync.tokenCoefficient": kept(integer(0, 5000), "`corosync.token` for any number of controllers"),
  "database.recycleSeconds": kept(integer(10, 86400), `${BUILT_IN}, or set a service's \`connection_recycle_time\` in \`config\``),
  "database.timeoutSeconds": kept(integer(5, 3600), BUILT_IN),
  "galera.evs": kept(evs, "timeouts that follow `corosync.token`"),
  "haproxy.checkTimeout": kept(haproxyDuration, BUILT_IN),
  "haproxy.clientTimeout": kept(haproxyDuration, "`haproxy.serverTimeout`"),
  "haproxy.connectTimeout": kept(haproxyDuration, BUILT_IN),
  "haproxy.databaseTimeout": kept(haproxyDuration, BUILT_IN),
  "haproxy.interMs": above(2000, "HAProxy notices a dead database late", "use 2000 or less"),
  "haproxy.observedCheckTimeout": kept(haproxyDuration, BUILT_IN),
  "haproxy.observedInterMs": kept(integer(100, 60000), BUILT_IN),
  "haproxy.patientTimeout": kept(haproxyDuration, BUILT_IN),
  "keystone.allowExpiredWindowSeconds": moved(integer(0, 1209600), "keystone.conf", "token", "allow_expired_window"),
  "keystone.debug": moved(z.boolean(), "keystone.conf", "DEFAULT", "debug"),
  "keystone.tokenExpirationSeconds": moved(integer(60, 604800), "keystone.conf", "token", "expiration"),
  "memcached.deadRetrySeconds": kept(integer(1, 600), `${BUILT_IN}, or set a service's \`memcache_dead_retry\` in \`config\``),
  "memcached.socketTimeoutMs": kept(integer(50, 10000), `${BUILT_IN}, or set a service's \`memcache_socket_timeout\` in \`config\``),
  "neutron.debug": moved(z.boolean(), "neutron.conf", "DEFAULT", "debug"),
  "nova.debug": moved(z.boolean(), "nova.conf", "DEFAULT", "debug"),
  "nova.discoverHostsSeconds": moved(integer(5, 3600), "nova.conf", "scheduler", "discover_hosts_in_cells_interval"),
  "nova.reportIntervalSeconds": moved(integer(1, 300), "nova.conf", "DEFAULT", "report_interval"),
  "nova.serviceDownSeconds": moved(integer(5, 3600), "nova.conf", "DEFAULT", "service_down_time"),
  "pacemaker.clusterRecheckSeconds": kept(integer(10, 900), BUILT_IN),
  "pacemaker.failureTimeoutSeconds": kept(integer(10, 3600), BUILT_IN),
  "pacemaker.migrationThreshold": kept(integer(1, 10), BUILT_IN),
  "rabbitmq.diskFreeLimitMiB": kept(integer(50, 1048576), "the watchdog's limit, which stops one controller's RabbitMQ instead of all messages"),
  "secretVersions.ceph-admin": FIXED_KEY,
  "secretVersions.ceph-cinder": FIXED_KEY,
  "secretVersions.ceph-mon": FIXED_KEY,
  "secretVersions.rabbitmq-cookie": FIXED_KEY,
};

type Table = typeof FORMER;

/** The former options that a stack sets, by their paths. */
export type Former = {
  readonly [K in keyof Table]?: Table[K] extends { schema: infer T } ? z.output<T> : never;
};

/** The options that schema.ts no longer has. */
export const FORMER_OPTIONS = Object.entries(FORMER).flatMap(([name, entry]) =>
  "schema" in entry ? [{ name, path: name.split("."), ...entry }] : [],
);

/** Takes the former options out from among the current ones. */
export function splitFormer(options: Options): {
  current: Options;
  former: Former;
  issues: z.core.$ZodIssue[];
} {
  let current = options;
  const former: Record<string, unknown> = {};
  const issues: z.core.$ZodIssue[] = [];
  for (const { name, path, schema } of FORMER_OPTIONS) {
    const value = valueAt(options, path);
    if (value === undefined) continue;
    current = withValue(current, path, undefined);
    const { data, error } = schema.safeParse(value, { reportInput: true });
    if (!error) former[name] = data;
    for (const issue of error?.issues ?? [])
      issues.push({ ...issue, path: [...path, ...issue.path] });
  }
  return { current, former, issues };
}

export function formerWarnings(options: Options): Mistake[] {
  return Object.entries(FORMER).flatMap(([path, entry]) => {
    const value = valueAt(options, path.split("."));
    if (value === undefined || ("limit" in entry && Number(value) <= entry.limit)) return [];
    const what = "what" in entry ? entry.what : "this option still works, but is deprecated";
    return [{ path, what, fix: entry.advice }];
  });
}

function successors(former: Options): { name: string; successor: Successor; value: unknown }[] {
  return FORMER_OPTIONS.flatMap(({ name, ...entry }) =>
    "successor" in entry && name in former
      ? [{ name, successor: entry.successor, value: former[name] }]
      : [],
  );
}

/** Former options whose successors have other values. */
export function contradictions(former: Former, config: Options): Mistake[] {
  return successors(former).flatMap(({ name, successor, value }) => {
    const other = valueAt(config, successor);
    if (other === undefined || other === value) return [];
    const what = `its successor ${formatPath(["config", ...successor])} has another value`;
    return [{ path: name, what, fix: "remove this option" }];
  });
}

/** The option `config` with the former options that moved there. A cloud without compute hosts has only Keystone's file. */
export function withSuccessors<T extends Options>(config: T, former: Former, compute: boolean): T {
  return successors(former)
    .filter(({ successor: [file] }) => compute || file === "keystone.conf")
    .reduce<Options>((all, { successor, value }) => withValue(all, successor, value), config) as T;
}
