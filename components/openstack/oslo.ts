import { type Cloud, hostsWith } from "../config";
import { OTHER } from "../config/secret-names";
import { REQUEST_SECONDS, timeoutsOf } from "../config/timeouts";
import type { ServiceFiles } from "../core/service";
import { CHECK_AGENT } from "../ha/haproxy/haproxy";
import { FREEZE } from "../core/document";
import type { Host } from "../core/host";
import { type IniSections, lines, MANAGED, secret } from "../util/render";
import { hasEnvironment, prefix, programPath } from "../release/environment";
import { TRUST_CONTROLLERS } from "../security/identities";
import { usesTls } from "../core/tls-stages";
import { LOCAL_MEMCACHED, memcachedServers } from "../shared/memcached/memcached";
import { hostUrl, url, vipUrl } from "../core/url";
import { AMQP, busAccount } from "../shared/rabbitmq/accounts";

/** What OpenStack's services have in common: sections of their files, and the units that run them. Pure. */

type Section = IniSections[string];

export const KEYSTONE_PORT = 5000;

/** All names and addresses by which clients reach the APIs. */
export function apiHosts({ tls, vips }: Cloud): string[] {
  return [...new Set([vips.public, vips.internal, ...(tls ? [tls.name] : [])])];
}

/** The Identity API behind a VIP. */
export function keystoneUrl(cloud: Cloud, vip: "internal" | "public"): string {
  return vipUrl(cloud, vip, KEYSTONE_PORT, "/v3");
}

/** Seconds. A connection whose server died while it was opened would hang for ever. */
export function databaseTimeout({ timeFactor }: Cloud): number {
  return 60 * timeFactor;
}

/** A database behind the internal VIP, whose account has the service's name. */
function databaseUrl(cloud: Cloud, account: string, name = account): string {
  const timeout = databaseTimeout(cloud);
  return url(
    "mysql+pymysql",
    `${account}:${secret(`${account}-db`)}@${cloud.vips.internal}`,
    `/${name}?charset=utf8mb4&read_timeout=${timeout}&write_timeout=${timeout}${usesTls(cloud) ? `&ssl_ca=${TRUST_CONTROLLERS}` : ""}`,
  );
}

export function databaseSection(cloud: Cloud, account: string, name = account): Section {
  const { database } = cloud;
  return {
    connection: databaseUrl(cloud, account, name),
    // HAProxy closes a connection that was idle for an hour.
    connection_recycle_time: 600,
    max_overflow: database.poolOverflow,
    max_pool_size: database.poolSize,
    max_retries: -1,
  };
}

/** Locks that all controllers respect, by MariaDB's GET_LOCK on the one member that takes writes. */
export function coordinationSection(cloud: Cloud, account: string): Section {
  return {
    backend_url: url(
      "mysql",
      `${account}:${secret(`${account}-db`)}@${cloud.vips.internal}`,
      `/${account}${usesTls(cloud) ? `?ssl_ca=${TRUST_CONTROLLERS}` : ""}`,
    ),
  };
}

export function cacheSection(cloud: Cloud, host: Pick<Host, "name">): Section {
  return {
    // The pool takes a dead memcached out for a while; the plain client fails on it each time.
    backend: "oslo_cache.memcache_pool",
    enabled: true,
    // After a short loss of the network all count as dead, and Keystone is several times slower without a cache.
    memcache_dead_retry: timeoutsOf(cloud).cacheSeconds.deadRetry,
    memcache_servers: memcachedServers(cloud, host),
    memcache_socket_timeout: timeoutsOf(cloud).cacheSeconds.socket,
  };
}

/** Of all compute hosts. */
export const COMPUTE_ACCOUNT = "nova-compute";

export const standIn = (account: string): string => `${account}-stand-in`;

/** A new password ends a user's tokens at once. So before it changes with the seed, the services move to a stand-in. */
export function loginOf(
  { security }: Cloud,
  account: string,
): Record<"password" | "username", string> {
  return security.rotation === "offered"
    ? { password: secret(OTHER + account), username: standIn(account) }
    : { password: secret(account), username: account };
}

/** How a service speaks to the others, with its own account. */
export function accountSection(cloud: Cloud, account: string): Section {
  return {
    auth_type: "password",
    auth_url: keystoneUrl(cloud, "internal"),
    ...loginOf(cloud, account),
    project_domain_name: "Default",
    project_name: "service",
    region_name: cloud.region,
    user_domain_name: "Default",
  };
}

/** How an API checks the tokens of its clients. */
export function authtokenSection(cloud: Cloud, account: string): Section {
  return {
    ...accountSection(cloud, account),
    interface: "internal",
    memcache_pool_dead_retry: timeoutsOf(cloud).cacheSeconds.deadRetry,
    // keystonemiddleware takes whole seconds.
    memcache_pool_socket_timeout: Math.max(
      1,
      Math.round(timeoutsOf(cloud).cacheSeconds.tokenSocket),
    ),
    memcached_servers: LOCAL_MEMCACHED,
    service_token_roles: "service",
    service_token_roles_required: true,
    www_authenticate_uri: keystoneUrl(cloud, "public"),
  };
}

/** So that work goes on after a user's token has run out. */
export function serviceUserSection(cloud: Cloud, account: string): Section {
  return { ...accountSection(cloud, account), send_service_user_token: true };
}

/** Where Nova and Cinder find the keys of encrypted volumes, if the cloud has Barbican. */
export function keyManagerSections(cloud: Cloud): IniSections {
  return cloud.services.includes("barbican")
    ? {
        barbican: {
          auth_endpoint: keystoneUrl(cloud, "internal"),
          barbican_endpoint_type: "internal",
          barbican_region_name: cloud.region,
        },
        key_manager: { backend: "barbican" },
      }
    : {};
}

/** How a daemon starts, with its log in the folder of its service. */
export function daemonCommand(
  cloud: Cloud,
  service: string,
  daemon: string,
  files: readonly string[],
  program = daemon,
): string {
  return [
    programPath(cloud, program),
    ...files.map((file) => `--config-file ${file}`),
    `--log-file /var/log/${service}/${daemon}.log`,
  ].join(" ");
}

/** A rule for `policyFile`. */
export const PROJECT_MEMBER = "role:member and project_id:%(project_id)s";

/** Rules in place of a service's own, in the folder that oslo.policy reads. */
export function policyFile(name: string, rules: Readonly<Record<string, string>>): ServiceFiles {
  const content = lines(...Object.entries(rules).map(([rule, who]) => `"${rule}": "${who}"`));
  return { [policyPath(name)]: { content } };
}

export const policyPath = (name: string): string => `/etc/${name}/policy.d/50_openstack_ha.yaml`;

/** Every broker: a client that loses one goes to the next. */
export function transportUrl(cloud: Cloud, service: string): string {
  const { password, user, vhost } = busAccount(cloud, service);
  const brokers = hostsWith(cloud, "controller").map(
    (host) =>
      `${user}:${secret(password)}@${host.addresses.management}:${usesTls(cloud) ? AMQP.tls : AMQP.clear}`,
  );
  return url("rabbit", brokers.join(","), vhost === "/" ? vhost : `/${vhost}`);
}

/** For the section DEFAULT of a service that waits for answers on the message bus. oslo.messaging's own limit is 60 s. */
export function callTimeout({ timeFactor }: Cloud): Section {
  return timeFactor === 1 ? {} : { rpc_response_timeout: 60 * timeFactor };
}

/** Quorum queues for everything, and streams for what goes to all. */
export function rabbitSection(cloud: Cloud): Section {
  return {
    // Without ssl_enforce_hostname_verification: kombu would expect the first broker's name of all others, and never fail over.
    ...(usesTls(cloud) && { ssl: true, ssl_ca_file: TRUST_CONTROLLERS }),
    kombu_reconnect_delay: 0.5,
    // Streams are read with a limit or not at all.
    rabbit_qos_prefetch_count: 1,
    rabbit_quorum_queue: true,
    rabbit_stream_fanout: true,
    rabbit_transient_quorum_queue: true,
    // Reply queues keep their names over a restart, instead of piling up.
    use_queue_manager: true,
  };
}

export interface Uwsgi {
  /** Also the name of its processes and of its log. */
  readonly unit: string;
  readonly account: string;
  /** Debian's, in /usr/bin. */
  readonly program: string;
  /** What later releases have instead. Default ACCOUNT.wsgi.api. */
  readonly module?: string;
  /** Python modules that `program` imports. They are loaded once, and all workers share them. */
  readonly preload?: readonly string[];
  /**
   * Python that loads its policy before a worker serves. Otherwise the first request does that, and other threads meanwhile fail on half
   * of the rules.
   */
  readonly loadPolicy?: string;
  readonly processes: number;
  readonly threads: number;
  /** Further options, as Debian's file has them. */
  readonly options?: readonly string[];
}

/** Debian's file with the numbers of the plan, and what it needs to come back by itself. */
export function uwsgiIni(cloud: Cloud, app: Uwsgi): string {
  return `${[
    MANAGED,
    "[uwsgi]",
    ...[
      "buffer-size = 65535",
      `chdir = /var/lib/${app.account}`,
      "close-on-exec = true",
      "close-on-exec2 = true",
      "die-on-term = true",
      // A client that disconnects is not an error.
      "disable-write-exception = true",
      // HAProxy logs the requests; its health checks would be six lines a second here.
      "disable-logging = true",
      "enable-threads = true",
      `gid = ${app.account}`,
      // A worker that hangs on a request is replaced after this many seconds.
      `harakiri = ${REQUEST_SECONDS * cloud.timeFactor}`,
      "ignore-sigpipe = true",
      "ignore-write-errors = true",
      "lazy-apps = true",
      "listen = 100",
      "log-4xx = true",
      "log-5xx = true",
      `logto = /var/log/${app.account}/${app.unit}.log`,
      "master = true",
      "need-app = true",
      "no-orphans = true",
      "paste-logger = true",
      "plugins = python3",
      `processes = ${app.processes}`,
      // What ps shows.
      `procname-prefix-spaced = ${app.unit}`,
      "rem-header = Content-Length",
      // HAProxy sends nobody more to a server that answers its check with 404; everybody else is served to the end.
      `route-if-not = exists:${besideUnit(app.unit, "drain")} last:`,
      `route-user-agent = ^${CHECK_AGENT}$ break:404 Not Found`,
      `threads = ${app.threads}`,
      "thunder-lock = true",
      `touch-chain-reload = ${besideUnit(app.unit, "reload")}`,
      `uid = ${app.account}`,
      ...application(cloud, app),
      ...(app.preload ?? []).map((module) => `shared-pyimport = ${module}`),
      ...(app.options ?? []),
    ].sort(),
    // Last, so that it covers the modules above.
    `shared-pyimport = ${FREEZE}`,
  ].join("\n")}\n`;
}

function application(
  cloud: Cloud,
  { account, loadPolicy, module = `${account}.wsgi.api`, program }: Uwsgi,
): string[] {
  if (hasEnvironment(cloud))
    return [
      `virtualenv = ${prefix(cloud)}`,
      loadPolicy
        ? `eval = from ${module} import application; ${loadPolicy}`
        : `module = ${module}:application`,
    ];
  return [
    loadPolicy
      ? `eval = exec(open("/usr/bin/${program}").read()); ${loadPolicy}`
      : `wsgi-file = /usr/bin/${program}`,
  ];
}

/** For the unit of an API. With a new environment it then restarts, since its master has loaded the old code. */
export function environmentLine(cloud: Cloud): string[] {
  return hasEnvironment(cloud) ? [`Environment=VIRTUAL_ENV=${prefix(cloud)}/`] : [];
}

/** The queue manager knows a daemon by its name. */
const processName = (name: string): string =>
  `Environment=OS_OSLO_MESSAGING_RABBIT__PROCESSNAME=${name}`;

/** What a drop-in changes of a unit of Debian's. */
export function dropIn(name: string, command: string, ...options: readonly string[]): string {
  return lines(
    "[Unit]",
    // However often it takes until what it needs is there.
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    "ExecStart=",
    `ExecStart=${command}`,
    processName(name),
    ...options,
  );
}

/**
 * For a program that fetches URLs which users name: it reaches the APIs, and nothing else on the management network. No proxy listens
 * there.
 */
export function apisOnly(cloud: Cloud): Readonly<Record<string, string>> {
  const proxy = hostUrl("127.0.0.1", 9);
  return { http_proxy: proxy, https_proxy: proxy, no_proxy: apiHosts(cloud).join(",") };
}

/**
 * Files that control a unit's uWSGI. Touching `reload` restarts its workers one at a time. While `drain` exists, HAProxy
 * sends the server no new clients.
 */
function besideUnit(name: string, what: "drain" | "reload"): string {
  return `/run/${name}.${what}`;
}

/**
 * Debian's start script binds every address, and HAProxy needs the VIPs'.
 * @param ini Its name is `<unit>-uwsgi.ini`, by which scripts/lib/units.sh finds it.
 */
export function uwsgiDropIn(
  name: string,
  address: string,
  port: number,
  ini: string,
  ...options: readonly string[]
): string {
  return dropIn(
    name,
    `/usr/bin/uwsgi_python3 --http-socket ${address}:${port} --ini ${ini}`,
    // Workers take the service's new configuration one after the other, so that somebody always answers.
    `ExecReload=+/usr/bin/touch ${besideUnit(name, "reload")}`,
    ...options,
  );
}

/** A unit whose daemon comes back whatever ended it, for what Debian ships without one. */
export function daemonUnit(
  name: string,
  account: string,
  command: string,
  ...options: readonly string[]
): string {
  return lines(
    "[Unit]",
    `Description=OpenStack ${name}`,
    "After=network.target",
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    `User=${account}`,
    `Group=${account}`,
    `WorkingDirectory=/var/lib/${account}`,
    `ExecStart=${command}`,
    processName(name),
    ...options,
    "Restart=always",
    "RestartSec=1",
    "LimitNOFILE=65535",
    "",
    "[Install]",
    "WantedBy=multi-user.target",
  );
}

/**
 * Of a daemon that ends when something it needs is not there: it is tried again, as often as it takes. systemd kills one that takes
 * longer than 90 s to start, as Nova's conductor does on a busy machine, and the next try makes the machine busier.
 */
export const PERSISTENT = ["Restart=always", "RestartSec=1", "TimeoutStartSec=600"] as const;
