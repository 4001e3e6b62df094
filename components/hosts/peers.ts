import type { Cloud, HostConfig, NetworkName } from "../config";
import { portsNeeded } from "../config/layout";
import { once } from "../util/once";
import { tenantRanges } from "../config/providers";
import { intersect } from "../config/spans";

/** The addresses that count as those of hosts. */

/** Reserved for tests of networks (RFC 2544), so no site routes it. */
const ENDPOINTS = "198.18.0.0/16";

/**
 * In userspace, Open vSwitch takes the tunnels' interface and address for itself. If the host needs them too, the tunnels get a second
 * interface on the same wire, with an address that only they use.
 */
export function hasOwnEndpoints({ layout, neutron }: Cloud): boolean {
  return (
    neutron.datapath === "userspace" &&
    Object.values(layout).filter((each) => each === layout.tunnel).length > 1
  );
}

export function tunnelEndpoint(
  cloud: Cloud,
  { addresses, id }: Pick<HostConfig, "addresses" | "id">,
): { address: string; prefix: number } {
  return hasOwnEndpoints(cloud)
    ? { address: ENDPOINTS.replace("0.0/16", `${id >> 8}.${id & 255}`), prefix: 16 }
    : { address: addresses.tunnel, prefix: cloud.networks.tunnel.prefix };
}

function hasTenants(cloud: Cloud, network: NetworkName): boolean {
  return tenantRanges(cloud).some((range) => intersect(range, cloud.networks[network].cidr));
}

/** A whole network, unless users or their servers are on it too. */
function hostsOn(cloud: Cloud, purpose: NetworkName): string[] {
  const network = cloud.layout[purpose];
  if (network !== cloud.layout.api && !hasTenants(cloud, network))
    return [cloud.networks[network].cidr];
  return cloud.hosts
    .filter(({ roles }) => portsNeeded(cloud, roles).includes(network))
    .map(({ addresses }) => addresses[network]);
}

const INTERNAL = ["management", "storage", "replication", "migration"] as const;

export const hostPeers = once((cloud: Cloud): readonly string[] => [
  ...new Set(INTERNAL.flatMap((purpose) => hostsOn(cloud, purpose))),
]);

export const tunnelPeers = once((cloud: Cloud): readonly string[] =>
  hasOwnEndpoints(cloud) ? [ENDPOINTS] : hostsOn(cloud, "tunnel"),
);

/** What no server may send from. A forged packet is enough to enter a tunnel. TCP needs the answers, which stay on the same network. */
export const unforgeable = once((cloud: Cloud): readonly string[] => [
  ...new Set([
    ...tunnelPeers(cloud),
    ...INTERNAL.filter((each) => hasTenants(cloud, each)).flatMap((each) => hostsOn(cloud, each)),
  ]),
]);

/** The hosts with any of these roles. */
export const rolePeers = once((cloud: Cloud, ...wanted: string[]): readonly string[] =>
  cloud.hosts
    .filter(({ roles }) => roles.some((role) => wanted.includes(role)))
    .flatMap(({ addresses, roles }) =>
      INTERNAL.filter((purpose) => portsNeeded(cloud, roles).includes(cloud.layout[purpose])).map(
        (purpose) => addresses[purpose],
      ),
    ),
);
