import * as path from "node:path";
import { timeoutsOf } from "../../config/timeouts";
import type { Cloud, HostConfig } from "../../config";
import { type Check, scriptFile, withParams } from "../../core/document";
import { dropInPath, lines, MANAGED, secret, URGENT } from "../../util/render";
import type { Frontend, Service, ServiceFiles, Target } from "../../core/service";
import { hostUrl } from "../../core/url";
import { tlsSecrets, TRUST_CONTROLLERS } from "../../security/identities";
import { offersTls } from "../../core/tls-stages";
import { closedToUsers } from "./closed";
import { LOGIN_COUNTERS, loginLimit, loginTables } from "./logins";
import { metricsFrontend, operations } from "./operations";
import { queueLimits, REFUSAL } from "./overload";
import { section } from "./section";
import {
  apiServer,
  binds,
  certificateFiles,
  INTERNAL_CERTIFICATE,
  PUBLIC_CERTIFICATE,
  sorter,
  tellOfTls,
} from "./tls";
import { localPeer, noteWaiting, peers, PEERS_PORT } from "./waiting";

/** Their paths sort before haproxy.cfg, so they are there when `haproxy -c` checks that file. */
const AWAIT_WRITER = "/etc/haproxy/await-writer.lua";
const CHECK_SIGNED = "/etc/haproxy/check-signed.lua";

const FILES = ["/etc/haproxy/haproxy.cfg", PUBLIC_CERTIFICATE, AWAIT_WRITER, CHECK_SIGNED];
const TLS_FILES = [INTERNAL_CERTIFICATE, TRUST_CONTROLLERS];

/** HAProxy reloads when one of them changes. */
export function reloadingFiles(cloud: Cloud): string[] {
  return [...FILES, ...(offersTls(cloud) ? TLS_FILES : [])];
}

/** What HAProxy's checks call themselves, for a server that answers them otherwise than its clients. */
export const CHECK_AGENT = "haproxy-check";

/** Where it says that it lives, whatever becomes of the servers behind it. */
const ALIVE = ["127.0.0.1", 8404] as const;

/**
 * A request gets an id, unless its client sent one. The services log it, and pass it on to each other. Each answers with an id of its
 * own, so the log has both.
 */
const REQUEST_IDS = [
  "http-request set-header X-Openstack-Request-Id req-%[uuid] unless { req.fhdr(X-Openstack-Request-Id) -m reg '^req-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' }",
  "http-request capture req.fhdr(X-Openstack-Request-Id) len 40",
  "capture response header X-Openstack-Request-Id len 40",
  "option httplog",
];

/** If a server disconnects before it answers, repeat safe requests on another one. */
const RETRIES = [
  "http-request disable-l7-retry unless METH_GET",
  "retry-on conn-failure empty-response",
];

/** If the script fails, the variable stays unset. */
const ONLY_SIGNED = [
  "http-request lua.check-signed",
  `http-request deny status 403 content-type application/xml string "<Error><Code>AccessDenied</Code><Message>The signature doesn't cover all headers of this request.</Message></Error>" unless { var(txn.all_signed) -m bool }`,
];

/** It answers on its socket and serves what its configuration says. */
const check: Check = () => ({ verify: "haproxy/verify.sh" });

/** HAProxy on every controller, in front of every service with a frontend. Pacemaker runs it. */
export const haproxy: Service = {
  name: "haproxy",
  layer: "ha",
  roles: ["controller"],
  mode: "active/active",
  manager: "Pacemaker",
  why: "a VIP can move to any controller",
  whenItDies: "systemd restarts it at once. If it doesn't start, Pacemaker moves the VIPs away",
  health: "the unit is active and answers on its socket",
  memoryMiB: 50,
  operations,
  packages: ["haproxy"],
  disabled: ["haproxy.service"],
  ports: [PEERS_PORT],
  watched: { "haproxy.service": { seconds: 1.5, url: hostUrl(...ALIVE, "/") } },
  impacts: [
    {
      files: [...FILES, ...TLS_FILES],
      how: "reloads",
      what: "HAProxy",
      turns: false,
      notice: "nobody: open connections stay",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["tls-proxy"],
  stages: {
    configure: {
      after: ["acme.configure"],
      content: (target) => ({
        files: { ...haproxyFiles(target), ...certificateFiles(target) },
        // A certificate that is no longer used is removed.
        ...(target.cloud.tls
          ? { directories: { [path.dirname(PUBLIC_CERTIFICATE)]: { mode: "0700" } } }
          : { absent: [PUBLIC_CERTIFICATE] }),
      }),
    },
    start: {
      after: ["pacemaker.bootstrap"],
      reads: ["acme.configure"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: reloadingFiles(cloud) }),
        script: "haproxy/start.sh",
        secrets: tlsSecrets(cloud, host),
      }),
    },
  },
};

function haproxyFiles({ cloud, host, services }: Target): ServiceFiles {
  return {
    // After Pacemaker's own, 50-pacemaker.conf, which says Restart=no: its monitor would notice a death seconds later.
    [dropInPath("haproxy")]: {
      content: lines(
        "[Service]",
        "Restart=always",
        "RestartSec=100ms",
        // One that hangs must not use up the time that Pacemaker gives it to stop.
        "TimeoutStopSec=5",
        URGENT,
      ),
    },
    [AWAIT_WRITER]: { content: scriptFile("haproxy/await-writer.lua") },
    [CHECK_SIGNED]: { content: scriptFile("haproxy/check-signed.lua") },
    "/etc/haproxy/haproxy.cfg": {
      content: haproxyConf(cloud, host, services),
      group: "haproxy",
      mode: "0640",
      validate: ["haproxy", "-c", "-f", "{}"],
    },
  };
}

/** haproxy.cfg: one `listen` section a frontend of the catalogue. */
function haproxyConf(cloud: Cloud, host: HostConfig, services: readonly Service[]): string {
  const { haproxy } = cloud;
  const { databaseCheckSeconds, proxyConnectSeconds } = timeoutsOf(cloud);
  const sections = services.flatMap((service) =>
    (service.frontends ?? []).flatMap((frontend) => [
      ...(frontend.password
        ? [
            section(`userlist ${frontend.name}`, [
              `user admin insecure-password ${secret(frontend.password)}`,
            ]),
          ]
        : []),
      ...sorter(cloud, frontend),
      ...loginTables(cloud, frontend),
      listen(cloud, host, service, frontend, routes(cloud, services, frontend)),
      ...(frontend.transfers ? [transfers(cloud, host, service, frontend)] : []),
      ...(frontend.singleWriter
        ? [
            ...serversOf(cloud, service).map((server) => relay(cloud, frontend, server)),
            reachesWriter(cloud, frontend),
          ]
        : []),
    ]),
  );
  return `${[
    MANAGED,
    section("global", [
      ...localPeer(cloud, host),
      "log /dev/log local0",
      `lua-load ${AWAIT_WRITER}`,
      `lua-load ${CHECK_SIGNED}`,
      `maxconn ${haproxy.maxconn}`,
      "stats socket /run/haproxy/admin.sock mode 660 level admin",
      "stats timeout 30s",
      "user haproxy",
      "group haproxy",
      ...(cloud.tls || offersTls(cloud) ? ["ssl-default-bind-options ssl-min-ver TLSv1.2"] : []),
      // The limits of public ports count connections, and one of HTTP/2 has a hundred requests at once.
      "tune.h2.fe.max-concurrent-streams 1",
      LOGIN_COUNTERS,
    ]),
    section("defaults", [
      "log global",
      "option dontlognull",
      "option redispatch 1",
      "retries 3",
      `timeout check ${databaseCheckSeconds}s`,
      `timeout client ${haproxy.serverTimeout}`,
      // Then a request goes to the next server.
      `timeout connect ${proxyConnectSeconds}s`,
      "timeout http-request 10s",
      "timeout queue 1m",
      `timeout server ${answerTimeout(cloud)}`,
      `default-server inter ${haproxy.interMs}ms fall ${haproxy.fall} rise ${haproxy.rise}`,
    ]),
    section("frontend alive", [`bind ${ALIVE.join(":")}`, "mode http", "no log", "monitor-uri /"]),
    // It differs by host. Next to the defaults, it would give each host a diff of its own in a report.
    ...peers(cloud, host),
    ...(cloud.monitoring.enabled
      ? [section("frontend metrics", metricsFrontend(cloud, host))]
      : []),
    ...sections,
  ].join("\n\n")}\n`;
}

function routes(cloud: Cloud, services: readonly Service[], from: Frontend): string[] {
  return services
    .flatMap(({ frontends = [] }) => frontends)
    .flatMap(({ behind, name }) =>
      behind?.frontend === from.name
        ? [`use_backend ${name} if { path ${behind.paths(cloud).join(" ")} }`]
        : [],
    );
}

function checkPace(cloud: Cloud, { costlyCheck }: Frontend): string {
  // Every 500 ms the checks took most of a core at rest.
  const inter = 2000;
  // Slow hosts check less often. Two requests that fail to connect still mark a dead host down.
  const slow = inter * cloud.timeFactor;
  if (costlyCheck) return `inter ${5 * slow}ms downinter ${slow}ms`;
  return slow > inter ? `inter ${slow}ms downinter ${inter}ms` : `inter ${inter}ms`;
}

function listen(
  cloud: Cloud,
  here: HostConfig,
  service: Service,
  frontend: Frontend,
  toOthers: readonly string[],
): string {
  const pace = checkPace(cloud, frontend);
  const host = frontend.checkHost ? ` hdr Host ${cloud.vips.public}` : "";
  const check = `meth GET uri ${frontend.check} hdr User-Agent ${CHECK_AGENT}${host}`;
  return section(`${frontend.behind ? "backend" : "listen"} ${frontend.name}`, [
    `mode ${frontend.mode}`,
    ...frontend.vips.flatMap((vip) => binds(cloud, frontend, vip)),
    ...tellOfTls(cloud, frontend),
    ...closedToUsers(cloud, frontend),
    ...loginLimit(cloud, frontend),
    ...(frontend.signedUrls ? ONLY_SIGNED : []),
    // A pool's connections idle until they are needed; images and consoles take their time.
    ...(frontend.singleWriter || frontend.patient
      ? [
          `timeout client ${longTimeout(cloud, frontend)}`,
          `timeout server ${longTimeout(cloud, frontend)}`,
        ]
      : []),
    ...(frontend.patient ? [`timeout tunnel ${longTimeout(cloud, frontend)}`] : []),
    ...(frontend.mode === "http"
      ? [
          "option forwardfor",
          ...(frontend.behind ? [] : REQUEST_IDS),
          ...noteWaiting(cloud, frontend),
          ...(frontend.password
            ? [`http-request auth realm ${frontend.name} unless { http_auth(${frontend.name}) }`]
            : []),
          "balance leastconn",
          // A busy API takes seconds to answer. One that hangs gets few requests, because the first ones never end.
          `timeout check ${10 * cloud.timeFactor}s`,
          ...RETRIES,
          // A request that waits for a dead host fails then, and is repeated too.
          "option srvtcpka",
          // A client that sends slowly must not occupy a server's thread. Only what fits the buffer is complete before it goes on.
          ...(frontend.patient ? [] : ["option http-buffer-request"]),
          REFUSAL,
          ...queueLimits(cloud, frontend, serversOf(cloud, service).length),
          // Failed requests reveal a dead server sooner than the next check.
          `default-server ${pace} fastinter 500ms observe layer4 error-limit 2 on-error mark-down`,
        ]
      : ["option tcplog", "option clitcpka"]),
    ...(frontend.singleWriter ? awaitWriter(cloud) : []),
    ...toOthers,
    ...(frontend.transfers ? [`use_backend ${frontend.name}-transfers if transfer`] : []),
    "option httpchk",
    `http-check send ${check}`,
    "http-check expect status 200",
    // One that is about to go says so, and ends what it has begun.
    ...(frontend.mode === "http" ? ["http-check disable-on-404"] : []),
    ...serversOf(cloud, service).map((server, i) => {
      const {
        name,
        addresses: { management },
      } = server;
      const slots = frontend.slots ? ` maxconn ${frontend.slots(cloud)}` : "";
      if (!frontend.singleWriter)
        return `server ${name} ${apiServer(cloud, here, server, frontend.port)} check${slots}`;
      // Only the elected writer passes the check. Members of a release without elections all do, and then the order decides.
      const turn = i > 0 ? "backup" : "on-marked-up shutdown-backup-sessions";
      return `server ${name} ${relaySocket(frontend, name)} check addr ${management} port ${frontend.checkPort} on-marked-down shutdown-sessions ${turn}`;
    }),
  ]);
}

/** The same servers without a limit. */
function transfers(cloud: Cloud, here: HostConfig, service: Service, frontend: Frontend): string {
  return section(`backend ${frontend.name}-transfers`, [
    "mode http",
    "balance leastconn",
    "option srvtcpka",
    `timeout server ${longTimeout(cloud, frontend)}`,
    ...RETRIES,
    REFUSAL,
    // It has no checks of its own, but HAProxy wants these alike.
    "option httpchk",
    "http-check disable-on-404",
    ...serversOf(cloud, service).map(
      (server) =>
        `server ${server.name} ${apiServer(cloud, here, server, frontend.port)} track ${frontend.name}/${server.name}`,
    ),
  ]);
}

/** New connections wait while there is no writer. The election is the proof of health, so one good check is enough. */
function awaitWriter(cloud: Cloud): string[] {
  const seconds = timeoutsOf(cloud).databaseCheckSeconds + Math.ceil(cloud.haproxy.interMs / 1000);
  return [
    `tcp-request inspect-delay ${2 * seconds}s`,
    `tcp-request content lua.await-writer ${seconds}`,
    "tcp-request content reject unless { var(txn.has_writer) -m found }",
    "default-server rise 1",
  ];
}

/** The members ask the HAProxy that has the VIP, and elect another writer if it reaches none. */
function reachesWriter({ vips }: Cloud, { checkPort, name }: Frontend): string {
  return section(`frontend ${name}-writer`, [
    "mode http",
    `bind ${vips.internal}:${checkPort!}`,
    "no log",
    "monitor-uri /",
    `monitor fail if { nbsrv(${name}) eq 0 }`,
  ]);
}

/**
 * Between HAProxy and one server. If a server dies, HAProxy 3.0 doesn't end the connections that were just being opened, and their
 * clients would wait for `databaseTimeout`. A connection to a socket is open at once.
 */
function relay(cloud: Cloud, frontend: Frontend, { name, addresses }: HostConfig): string {
  return section(`listen ${frontend.name}-${name}`, [
    "mode tcp",
    `bind ${relaySocket(frontend, name)} user haproxy mode 600`,
    "no log",
    "option srvtcpka",
    `timeout client ${longTimeout(cloud, frontend)}`,
    `timeout server ${longTimeout(cloud, frontend)}`,
    `server ${name} ${addresses.management}:${frontend.port}`,
  ]);
}

/** How long an API may work on a request. */
function answerTimeout({ haproxy, timeFactor }: Cloud): string {
  return haproxy.serverTimeout.replace(/^\d+/, (amount) => String(Number(amount) * timeFactor));
}

function longTimeout({ timeFactor }: Cloud, { singleWriter }: Frontend): string {
  return singleWriter ? "1h" : `${timeFactor}h`;
}

const relaySocket = (frontend: Frontend, server: string): string =>
  `unix@/run/haproxy/${frontend.name}-${server}.sock`;

const serversOf = ({ hosts }: Cloud, service: Service): HostConfig[] =>
  hosts.filter(({ roles }) => roles.some((role) => service.roles.includes(role)));
