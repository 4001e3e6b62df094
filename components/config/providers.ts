import type { Cloud, Configuration } from "./cloud";
import { chooseAmong } from "./errors";
import {
  EXTERNAL,
  hasCompute,
  hasExternal,
  hasOneVip,
  INTERNAL_PORT_OFFSET,
  type PhysicalNetwork,
  physicalNetworksOn,
  type Shape,
} from "./layout";
import { type Candidate, checkNames, type Report } from "./rules";
import { networkNames } from "./schema";
import { contains, intersect, isVersion6 } from "./spans";
import { isIP } from "node:net";

/** Provider networks and the physical networks that carry them (docs/networks.md), and their rules. */

export type ProviderNetwork = Cloud["providerNetworks"][number];
export type Subnet = ProviderNetwork["subnets"][number];

/** The addresses that Neutron can give out. With SLAAC, a server ignores the pool. */
export function rangeOf({ cidr, pool }: Subnet): string {
  return pool && !isVersion6(cidr) ? `${pool.start}-${pool.end}` : cidr;
}

/** Where packets of servers (VMs) can come from. */
export function tenantRanges(cloud: Cloud): string[] {
  if (!hasCompute(cloud.hosts)) return [];
  const {
    enabled,
    floatingPool: { start, end },
  } = cloud.content;
  return [
    ...(enabled && hasExternal(cloud) ? [`${start}-${end}`] : []),
    ...cloud.providerNetworks.flatMap(({ subnets }) => subnets.map(rangeOf)),
    ...(cloud.neutron.ipv6Pool ? [cloud.neutron.ipv6Pool] : []),
  ];
}

/** The name of the first network with floating IPs. */
export function floatingNetwork(cloud: Configuration): string | undefined {
  return hasExternal(cloud)
    ? EXTERNAL
    : cloud.providerNetworks.find(({ external }) => external)?.name;
}

export function vlanRanges({ tenantVlans }: PhysicalNetwork): [first: number, last: number][] {
  return (tenantVlans?.split(",") ?? []).map(
    (range) => range.split("-").map(Number) as [number, number],
  );
}

/** Whether Neutron may put servers or routers into this VLAN. */
export function usesVlan(
  providers: readonly ProviderNetwork[],
  physical: PhysicalNetwork,
  vlan: number,
): boolean {
  return (
    vlanRanges(physical).some(([first, last]) => first <= vlan && vlan <= last) ||
    providers.some((each) => each.physicalNetwork === physical.name && each.vlan === vlan)
  );
}

export function checkProviders(candidate: Candidate, report: Report, warn: Report): void {
  const { settings, shape } = candidate;
  const { neutron, physicalNetworks, providerNetworks } = settings;
  if (!shape || !neutron || !physicalNetworks || !providerNetworks) return;
  checkNames("physicalNetworks", physicalNetworks, "physical network", report);
  checkNames("providerNetworks", providerNetworks, "provider network", report);
  for (const [i, each] of physicalNetworks.entries())
    checkPhysical(`physicalNetworks[${i}]`, each, candidate, report, warn);
  for (const [i, each] of providerNetworks.entries()) {
    const path = `providerNetworks[${i}]`;
    checkProvider(path, each, providerNetworks.slice(0, i), shape, report);
    for (const [j, subnet] of each.subnets.entries()) {
      const twin = each.subnets.slice(0, j).find(({ cidr }) => intersect(cidr, subnet.cidr));
      if (twin)
        report(
          `${path}.subnets[${j}].cidr`,
          `${subnet.cidr} overlaps with ${twin.cidr}`,
          "give every subnet its own range",
        );
      else checkSubnet(`${path}.subnets[${j}]`, subnet, report);
    }
  }
  if (
    neutron.ipv6Pool &&
    !(isVersion6(neutron.ipv6Pool) && Number(neutron.ipv6Pool.split("/")[1]) <= 64)
  )
    report(
      "neutron.ipv6Pool",
      `${neutron.ipv6Pool} has no room for a /64 of IPv6`,
      "write a prefix such as 2001:db8:100::/48",
    );
  if (settings.vips && hasOneVip({ vips: settings.vips }))
    warn(
      "vips.public",
      `it is also the internal VIP. The internal APIs have their ports plus ${INTERNAL_PORT_OFFSET}, and only the firewall keeps users from them and from the database`,
      "use a second address if you have one",
    );
  if (hasCompute(shape.hosts)) warnOfLayout(candidate, shape, warn);
}

function checkPhysical(
  path: string,
  physical: PhysicalNetwork,
  { hosts, settings }: Candidate,
  report: Report,
  warn: Report,
): void {
  const { backend, networks, neutron, providerNetworks = [] } = settings;
  const { name, onCompute, tenantVlans } = physical;
  if (name === EXTERNAL) {
    if (!networks?.external)
      report(
        `${path}.name`,
        "external stands for networks.external, which is not set",
        "choose another name",
      );
    else if (physical.interface)
      report(`${path}.interface`, "the port of networks.external is nics.provider", "remove it");
  } else if (backend === "inventory" && !physical.interface) {
    const lacking = hosts.find(
      ({ providerPorts, roles }) =>
        !providerPorts?.[name] &&
        physicalNetworksOn({ physicalNetworks: [physical] }, roles).length > 0,
    );
    if (lacking)
      report(
        `${path}.interface`,
        `is missing, and ${lacking.name} needs a port`,
        "set it here, or in providerPorts of each host",
      );
  }
  const ranges = vlanRanges(physical);
  for (const [i, [first, last]] of ranges.entries()) {
    const twin = ranges.slice(0, i).find(([start, end]) => start <= last && first <= end);
    if (first > last || last > 4094)
      report(
        `${path}.tenantVlans`,
        `${first}-${last} is not a range of VLANs`,
        "use 1 to 4094, the lower one first",
      );
    else if (twin)
      report(
        `${path}.tenantVlans`,
        `${first}-${last} overlaps with ${twin.join("-")}`,
        "join the two",
      );
  }
  const own = networkNames.find((each) => usesVlan([], physical, networks?.[each]?.vlan ?? -1));
  if (own)
    report(
      `${path}.tenantVlans`,
      `a project would get the VLAN of the ${own} network`,
      "choose another range",
    );
  if (tenantVlans && neutron?.distributedFloatingIps)
    warn(
      `${path}.tenantVlans`,
      "with distributed floating IPs, port forwarding doesn't reach servers in these VLANs",
      "remove one of the two options if your users forward ports",
    );
  const floats =
    name === EXTERNAL ||
    providerNetworks.some((each) => each.external && each.physicalNetwork === name);
  if (!onCompute && (tenantVlans !== undefined || (floats && neutron?.distributedFloatingIps)))
    report(
      `${path}.onCompute`,
      `${tenantVlans ? "tenantVlans" : "distributed floating IPs"} need this network on the compute hosts`,
      "set it to true",
    );
}

function checkProvider(
  path: string,
  { external, name, physicalNetwork, shared, vlan }: ProviderNetwork,
  earlier: readonly ProviderNetwork[],
  shape: Shape,
  report: Report,
): void {
  const names = shape.physicalNetworks.map((each) => each.name);
  const physical = shape.physicalNetworks.find((each) => each.name === physicalNetwork);
  const twin =
    physicalNetwork === EXTERNAL && vlan === undefined
      ? "networks.external"
      : earlier.find((each) => each.physicalNetwork === physicalNetwork && each.vlan === vlan)
          ?.name;
  if (!physical)
    report(
      `${path}.physicalNetwork`,
      `there is no physical network ${physicalNetwork}`,
      names.length > 0 ? chooseAmong(physicalNetwork, names) : "add it to physicalNetworks",
    );
  else if (name === EXTERNAL && hasExternal(shape))
    report(
      `${path}.name`,
      "external is already the name of networks.external",
      "choose another name",
    );
  else if (twin)
    report(
      `${path}.vlan`,
      `${twin} is already ${vlan ? `VLAN ${vlan}` : "the flat network"} of ${physicalNetwork}`,
      "give every network its own VLAN",
    );
  else if (vlan && usesVlan([], physical, vlan))
    report(
      `${path}.vlan`,
      `${vlan} is among the tenantVlans of ${physicalNetwork}`,
      "choose another VLAN, or another range",
    );
  else if (!physical.onCompute && (shared || !external))
    report(
      `${path}.physicalNetwork`,
      `servers can't connect to ${name}, because compute hosts lack ${physicalNetwork}`,
      `list ${physicalNetwork} in physicalNetworks with onCompute: true`,
    );
}

function checkSubnet(
  path: string,
  { cidr, gateway, ipv6Mode, nameservers, pool }: Subnet,
  report: Report,
): void {
  const range = pool && `${pool.start}-${pool.end}`;
  if (
    gateway &&
    !(
      isIP(gateway) &&
      (contains(cidr, gateway) || (isVersion6(cidr) && contains("fe80::/10", gateway)))
    )
  )
    report(
      `${path}.gateway`,
      `${gateway} is not an address of ${cidr}`,
      "set the router's address",
    );
  else if (range && !contains(cidr, range))
    report(
      `${path}.pool`,
      `${range} is not a range of ${cidr}`,
      "set two of its addresses, the lower one first",
    );
  else if (range && gateway && contains(range, gateway))
    report(`${path}.pool`, `${range} contains the gateway`, "choose a range without it");
  if (isVersion6(cidr) && ipv6Mode !== "dhcpv6-stateful" && !cidr.endsWith("/64"))
    report(
      `${path}.cidr`,
      `${ipv6Mode} needs a /64`,
      "use one, or set ipv6Mode to dhcpv6-stateful",
    );
  for (const server of nameservers.filter((each) => !isIP(each)))
    report(
      `${path}.nameservers`,
      `${JSON.stringify(server)} is not an address`,
      "write one such as 203.0.113.2",
    );
}

function warnOfLayout({ settings }: Candidate, shape: Shape, warn: Report): void {
  const { backend, firewall, networks, providerNetworks = [], security } = settings;
  if (shape.physicalNetworks.length === 0)
    warn(
      "networks.external",
      "is missing, so servers (VMs) have no way outside",
      "set it, or physicalNetworks and providerNetworks",
    );
  if (backend === "lab") return;
  if (
    shape.layout.replication === "management" &&
    shape.hosts.filter(({ roles }) => roles.includes("storage")).length > 1
  )
    warn(
      "networks.storage",
      "Ceph shares the management network. If its recovery fills the link, Corosync can fence a healthy controller",
      "use links of 10 Gbit/s or more, or a storage network on other ports",
    );
  if (shape.layout.api === "management" && firewall?.operators.length === 0)
    warn(
      "firewall.operators",
      `the public VIP is on the management network, so users can also reach SSH and the internal APIs${security?.tls === "required" ? "" : ", which have no TLS"}`,
      "list the networks that you administer the cloud from",
    );
  const ranges = [
    networks?.external?.cidr ?? "",
    ...providerNetworks.flatMap(({ subnets }) => subnets.map(({ cidr }) => cidr)),
  ];
  if (ranges.some((range) => intersect(range, networks?.management.cidr ?? "")))
    warn(
      "networks.management",
      "servers (VMs) share it with the hosts. The firewall protects the hosts, but not BMCs and other devices there",
      "give the servers their own VLAN",
    );
}
