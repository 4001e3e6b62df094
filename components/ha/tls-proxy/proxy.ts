import type { Cloud } from "../../config";
import { timeoutsOf } from "../../config/timeouts";
import { type Check, withParams } from "../../core/document";
import { MANAGED, programUnit, unitPath, URGENT } from "../../util/render";
import type { Service, StagePlan, Target } from "../../core/service";
import { tlsSecrets } from "../../security/identities";
import { LOOPBACK, proxyPort } from "../../core/ports";
import { CONFINED } from "../../security/sandbox";
import { requiresTls } from "../../core/tls-stages";
import { section } from "../haproxy/section";

/** An HAProxy that gives TLS to the daemons of its own host (docs/decisions/0054). */

type Common =
  | "check"
  | "disabled"
  | "health"
  | "impacts"
  | "manager"
  | "memoryMiB"
  | "name"
  | "ownUnits"
  | "packages"
  | "ports"
  | "stages"
  | "watched";

export function proxyService(
  name: string,
  certificates: readonly string[],
  sections: (target: Target) => string[],
): Pick<Service, Common> {
  const [unit, conf] = [`openstack-ha-${name}`, `/etc/haproxy/${name}.cfg`];
  const files = [conf, ...certificates];
  const check: Check = () => ({
    params: { units: [`${unit}.service`], urls: [] },
    verify: "lib/verify-api.sh",
  });
  const content = (target: Target): ReturnType<StagePlan["content"]> => ({
    ...withParams(check(target.cloud, target.host), { files }),
    files: {
      [conf]: {
        content: `${[MANAGED, ...head(target.cloud), ...sections(target)].join("\n\n")}\n`,
        validate: ["haproxy", "-c", "-f", "{}"],
      },
      [unitPath(unit)]: {
        content: programUnit(
          "TLS for the daemons of this host",
          `/usr/sbin/haproxy -Ws -q -f ${conf}`,
          "Type=notify",
          `ExecReload=/usr/sbin/haproxy -c -f ${conf}`,
          "ExecReload=/bin/kill -USR2 $MAINPID",
          "KillMode=mixed",
          "SuccessExitStatus=143",
          URGENT,
          ...CONFINED,
        ),
      },
    },
    script: "tls-proxy/start.sh",
    secrets: tlsSecrets(target.cloud, target.host),
  });
  return {
    name,
    manager: "systemd",
    health: "its unit runs",
    memoryMiB: 20,
    packages: ["haproxy"],
    disabled: ["haproxy.service"],
    ownUnits: [`${unit}.service`],
    ports: [],
    impacts: [
      {
        files,
        how: "reloads",
        what: name,
        turns: false,
        notice: "nobody: open connections stay",
        apiCallsMayFail: false,
      },
    ],
    watched: { [`${unit}.service`]: { seconds: 15 } },
    check,
    stages: { start: { content } },
  };
}

function head(cloud: Cloud): string[] {
  return [
    section("global", [
      `maxconn ${cloud.haproxy.maxconn}`,
      "max-spread-checks 500",
      "ssl-default-bind-options ssl-min-ver TLSv1.3",
      "user haproxy",
      "group haproxy",
    ]),
    section("defaults", [
      "mode tcp",
      "option tcpka",
      "option redispatch 1",
      `timeout connect ${timeoutsOf(cloud).proxyConnectSeconds}s`,
      `timeout client-hs ${10 * cloud.timeFactor}s`,
      // Clients have their own limits.
      "timeout client 1d",
      "timeout server 1d",
      "timeout client-fin 1m",
    ]),
  ];
}

/**
 * The daemon on this host. While it is down, the port refuses connections, so that clients go elsewhere before they send a request.
 * @param trust The CAs of its clients. Without, it needs no certificate of them.
 */
export function offered(
  { cloud, host }: Target,
  port: number,
  identity: string,
  trust?: string,
): string[] {
  const { management } = host.addresses;
  const places = Object.entries({
    _loopback: LOOPBACK,
    ...(!requiresTls(cloud) && { _address: management }),
  });
  return [
    `bind ${management}:${proxyPort(port)} ssl crt ${identity} no-alpn${trust ? ` ca-file ${trust} verify required` : ""}`,
    `tcp-request connection reject unless ${places.map(([name]) => `{ srv_is_up(${name}) }`).join(" || ")}`,
    ...places.map(
      ([name, address]) =>
        `server ${name} ${address}:${port} check inter 10s downinter 250ms rise 1 observe layer4 error-limit 1 on-error mark-down`,
    ),
  ];
}
