import * as fs from "node:fs";
import * as path from "node:path";
import { onHost } from "../../../components/access/ssh";
import type { HostConfig } from "../../../components/config";
import { servicesOf } from "../../../components/core/catalogue";
import { CONTROLLERS_ONLY, type Port } from "../../../components/core/service";
import { metricsPorts, proxyPort } from "../../../components/core/ports";
import type { Lab } from "../../support/lab";

const BY_PORT: Record<number, string> = {
  22: "ssh",
  3300: "ceph",
  3306: "sql",
  5671: "amqp",
  5900: "vnc",
  6800: "ceph",
};

/** A function of strangers.py, or why none applies. */
function kindOf({ port, protection, protocol }: Port): string {
  if (protection.by === "firewall") return "(listed)";
  if (protection.by === "proxy") return protection.login ? "token" : "controller";
  if (protocol === "udp") return "(encrypted UDP)";
  return BY_PORT[port] ?? (protection === CONTROLLERS_ONLY ? "controller" : "certificate");
}

/** Each listening socket of a host as `KIND:ADDRESS:PORT`, and those that are unknown or let a stranger in. */
export async function socketsOf({ cloud, stack }: Lab, host: HostConfig) {
  const ports = servicesOf(cloud, host).flatMap((each) => [
    ...each.ports,
    ...metricsPorts(cloud, each),
  ]);
  const checkPorts = servicesOf(cloud, host)
    .flatMap(({ frontends = [] }) => frontends)
    .flatMap(({ checkPort, singleWriter }) => (singleWriter ? [checkPort] : []));
  const listed = await onHost(stack, host, "ss -Hlntu", { limitSeconds: 30 });
  const all = [...listed.matchAll(/^(\w+)(?:\s+\S+){3}\s+(\S+):(\d+) /gm)].map(
    ([, protocol, address, number]) => {
      const kind = (): string => {
        if (/^(127\.|\[::1\])/.test(address!)) return "(loopback)";
        if (address === cloud.vips.public) return "(public)";
        // At the port of the database's check, HAProxy says whether it reaches the writer.
        if (address === cloud.vips.internal && !checkPorts.includes(Number(number)))
          return BY_PORT[Number(number)] ?? "token";
        const found = ports.find((each) => {
          const first = each.protection.by === "proxy" ? proxyPort(each.port) : each.port;
          return (
            each.protocol === protocol &&
            first <= Number(number) &&
            Number(number) <= (each.last ?? first)
          );
        });
        return found ? kindOf(found) : `(unknown ${protocol!})`;
      };
      return `${kind()}:${/^[1-9]/.test(address!) ? address! : host.addresses.management}:${number!}`;
    },
  );
  const open = await onHost(
    stack,
    host,
    `python3 - ${all.filter((each) => !each.startsWith("(")).join(" ")}`,
    {
      input: fs.readFileSync(path.join(__dirname, "strangers.py"), "utf8"),
      limitSeconds: 600,
    },
  );
  return {
    all,
    wrong: [
      ...all.filter((each) => each.startsWith("(unknown")),
      ...open.split("\n").filter(Boolean),
    ],
  };
}
