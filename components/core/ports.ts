import type { Cloud, HostConfig } from "../config";
import { hasOneVip, INTERNAL_PORT_OFFSET } from "../config/layout";
import { type Frontend, type Port, PROXIED, type Service, tcp } from "./service";
import { offersTls, type Secured, usesTls } from "./tls-stages";

/** Where daemons listen in each step of `security.tls`. */

export const LOOPBACK = "127.0.0.1";

/** Where a host's TLS proxy offers a daemon's port. */
export const proxyPort = (port: number): number => port + 10_000;

/** Where the internal VIP offers an API. The firewall needs a port that tells services from users, and HAProxy one for their CA. */
export const internalPort = (cloud: Pick<Cloud, "vips">, port: number): number =>
  hasOneVip(cloud) ? port + INTERNAL_PORT_OFFSET : port;

/** The database is for services alone, and keeps its port. */
export function portAt(
  cloud: Pick<Cloud, "vips">,
  vip: "internal" | "public",
  { mode, port }: Frontend,
): number {
  return vip === "internal" && mode === "http" ? internalPort(cloud, port) : port;
}

/** On loopback, where the TLS proxy takes the connections to ports with a `gate`. */
export const GATE_PORT = 16644;

export const MEMCACHED_PORT = 11211;

/** On loopback, where the TLS proxy leads to the cache of the controller with this index. */
export const tunnelPort = (index: number): number => 11301 + index;

/** For a daemon behind the proxy. */
export function listenAddress(
  cloud: Secured,
  { addresses }: Pick<HostConfig, "addresses">,
): string {
  return usesTls(cloud) ? LOOPBACK : addresses.management;
}

/** By which other hosts reach that daemon. */
export const peerPort = (cloud: Secured, port: number): number =>
  usesTls(cloud) ? proxyPort(port) : port;

export function metricsPorts(
  { monitoring }: Cloud,
  { operations: { metricsPort } = {} }: Service,
): Port[] {
  return monitoring.enabled && metricsPort ? [tcp(metricsPort, "metrics", PROXIED)] : [];
}

/** The ports that a definition stands for. One behind the proxy stays in the list, because a VIP may have it. */
export function openPorts(cloud: Secured, ports: readonly Port[]): Port[] {
  return ports.flatMap((each): Port[] => {
    const { clearPort, listens, port, protection } = each;
    if (listens === false) return [];
    if (protection.by === "proxy")
      return offersTls(cloud)
        ? [
            { ...each, from: "all" },
            { ...each, port: proxyPort(port) },
          ]
        : [each];
    if (clearPort === undefined) return [each];
    // Until its daemon has restarted in the last step, the clear port is still open.
    return [{ ...each, port: clearPort }, ...(offersTls(cloud) ? [each] : [])];
  });
}
