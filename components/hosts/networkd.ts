import type { Cloud, HostConfig, NetworkName, NicConfig } from "../config";
import { ownNetworks, physicalNetworksOn, portsNeeded } from "../config/layout";
import { type Link, linksOf, masterOf } from "../config/links";
import { builtRoles } from "../config/retired";
import { textOf } from "../util/text";

/** A host's network as files of systemd-networkd. `host install` and `host network` write them, and `up` never does. Pure. */

const FOLDER = "/etc/systemd/network";
/** After the 40- of the step for Open vSwitch, which may move an address to its bridge, and before udev's 99-default.link. */
export const NETWORK_FILES = `${FOLDER}/50-openstack-ha-`;
export const RESOLVER = "/etc/resolv.conf";
/** Any number that the kernel has no use for. */
const PUBLIC_TABLE = 100;

type Settings = readonly (string | false | undefined)[];

/** The networks that a host has an address on. A machine keeps those of a role that it has given up. */
function networksOf(cloud: Cloud, host: HostConfig): NetworkName[] {
  const needed = [...portsNeeded(cloud, builtRoles(host)), ...(host.otherNetworks ?? [])];
  return ownNetworks(cloud).filter((name) => needed.includes(name));
}

/** The interfaces that carry something, with the MTU that each needs. */
function usedBy(cloud: Cloud, host: HostConfig): (NicConfig & { mtu: number; isOfOvs?: true })[] {
  const { provider } = host.ports;
  return [
    ...networksOf(cloud, host).map((name) => ({
      ...host.ports[name]!,
      mtu: cloud.networks[name].mtu,
    })),
    ...physicalNetworksOn(cloud, host.roles).map(({ mtu, name }) => {
      const port = host.providerPorts[name]!;
      return { ...(provider?.name === port && provider), name: port, mtu, isOfOvs: true as const };
    }),
  ];
}

/** @throws LinkError */
export function hostLinks(cloud: Cloud, host: HostConfig): ReadonlyMap<string, Link> {
  return linksOf(usedBy(cloud, host), host.interfaces);
}

/** The network whose gateway is the default route. */
function mainNetwork(cloud: Cloud, host: HostConfig): NetworkName | undefined {
  const own = networksOf(cloud, host);
  return [cloud.layout.management, cloud.layout.api, ...own].find(
    (name) => own.includes(name) && cloud.networks[name].gateway,
  );
}

/** By path. @throws LinkError */
export function networkFiles(cloud: Cloud, host: HostConfig): Record<string, string> {
  const links = hostLinks(cloud, host);
  const used = usedBy(cloud, host);
  const mtuOf = (name: string): number =>
    Math.max(
      0,
      ...used.filter((each) => each.name === name).map(({ mtu }) => mtu),
      ...[...links.values()]
        .filter(({ lower }) => lower.includes(name))
        .map((each) => mtuOf(each.name)),
    );
  const files: Record<string, string> = {};
  for (const link of links.values()) {
    const { kind, mac, name } = link;
    const path = `${NETWORK_FILES}${name}`;
    if (kind !== "port") files[`${path}.netdev`] = netdev(link, links, mtuOf(name));
    else if (mac)
      files[`${path}.link`] = unit(
        ["Match", `PermanentMACAddress=${mac}`],
        ["Link", `Name=${name}`],
      );
    // A port that only has a name stays down.
    if (mtuOf(name) === 0) continue;
    const master = masterOf(links, name);
    const network = networksOf(cloud, host).find((each) => host.ports[each]!.name === name);
    const vlans = [...links.values()].filter(
      (each) => each.kind === "vlan" && each.lower.includes(name),
    );
    files[`${path}.network`] = unit(
      ["Match", `Name=${name}`],
      [
        "Link",
        // A bond sets that of its ports.
        master?.kind !== "bond" && `MTUBytes=${mtuOf(name)}`,
        `RequiredForOnline=${network ? "routable" : "no"}`,
      ],
      [
        "Network",
        master && `${master.kind === "bond" ? "Bond" : "Bridge"}=${master.name}`,
        // Otherwise a restart of networkd would take it from Open vSwitch.
        !master && used.some((each) => each.name === name && each.isOfOvs) && "KeepMaster=yes",
        ...vlans.map((each) => `VLAN=${each.name}`),
        ...(network ? addressed(cloud, host, network) : []),
        "ConfigureWithoutCarrier=yes",
        "IPv6AcceptRA=no",
        "LinkLocalAddressing=no",
      ],
      ...(network ? routes(cloud, host, network) : []),
    );
  }
  const { nameservers = [] } = cloud.inventory;
  if (nameservers.length > 0)
    files[RESOLVER] = textOf(...nameservers.map((each) => `nameserver ${each}`));
  return files;
}

function netdev(
  { kind, lower, mac, mode, name, vlan }: Link,
  links: ReadonlyMap<string, Link>,
  mtu: number,
): string {
  // systemd would derive it from the machine's id, which each installation changes.
  const address = mac ?? (kind === "bond" ? links.get(lower[0]!)!.mac : undefined);
  const bond =
    mode === "active-backup"
      ? ["Mode=active-backup"]
      : // At the slow rate, a switch that stops forwarding is noticed after 90 s, and healthy hosts are fenced before that.
        ["Mode=802.3ad", "LACPTransmitRate=fast", "TransmitHashPolicy=layer3+4"];
  return unit(
    [
      "NetDev",
      `Name=${name}`,
      `Kind=${kind}`,
      `MTUBytes=${mtu}`,
      address && `MACAddress=${address}`,
    ],
    ...(kind === "vlan" ? [["VLAN", `Id=${vlan!}`]] : []),
    ...(kind === "bond" ? [["Bond", ...bond, "MIIMonitorSec=0.1"]] : []),
  );
}

function addressed(cloud: Cloud, host: HostConfig, name: NetworkName): Settings {
  const { gateway, prefix } = cloud.networks[name];
  return [
    `Address=${host.addresses[name]}/${prefix}`,
    name === mainNetwork(cloud, host) && `Gateway=${gateway!}`,
    // Otherwise an update of systemd removes the VIPs.
    "KeepConfiguration=static",
  ];
}

function routes(cloud: Cloud, host: HostConfig, name: NetworkName): Settings[] {
  const { cidr, gateway, routes: others = [] } = cloud.networks[name];
  const own = others.map(({ to, via }) => ["Route", `Destination=${to}`, `Gateway=${via}`]);
  if (name !== cloud.layout.api || !gateway || name === mainNetwork(cloud, host)) return own;
  // Answers from the public address leave the way that the requests came.
  const table = `Table=${PUBLIC_TABLE}`;
  return [
    ...own,
    ["Route", `Destination=${cidr}`, table],
    ["Route", `Gateway=${gateway}`, table],
    ["RoutingPolicyRule", `From=${cidr}`, table, `Priority=${PUBLIC_TABLE}`],
  ];
}

/** Each section begins with its name. */
function unit(...sections: readonly Settings[]): string {
  return sections
    .map(([name, ...settings]) =>
      textOf(`[${String(name)}]`, ...settings.filter((each) => typeof each === "string")),
    )
    .join("\n");
}
