import type { Cloud, NetworkName, PortName, Role } from "./cloud";
import { networkNames, portNames, type Settings } from "./schema";
import { contains } from "./spans";

/** Which network serves which purpose, and so which ports a host needs (docs/networks.md). */

/** For each purpose, the network that serves it. `api` is that of the public VIP. */
export type Layout = Readonly<Record<NetworkName, NetworkName>>;

/** What Neutron calls the wire of `networks.external`. */
export const EXTERNAL = "external";

export function layoutOf(networks: Settings["networks"], publicVip = ""): Layout {
  const serving = (name: NetworkName): NetworkName | undefined =>
    networks[name] && networkNames.find((each) => networks[each]?.cidr === networks[name]?.cidr);
  const storage = serving("storage") ?? "management";
  const external = serving("external") ?? "management";
  const ofVip = networkNames.find((each) => contains(networks[each]?.cidr ?? "", publicVip));
  return {
    management: "management",
    tunnel: serving("tunnel") ?? "management",
    storage,
    external,
    api: serving("api") ?? ofVip ?? external,
    replication: serving("replication") ?? storage,
    migration: serving("migration") ?? "management",
  };
}

/** The networks that exist, each once. */
export function ownNetworks({ layout }: Pick<Cloud, "layout">): NetworkName[] {
  return networkNames.filter((name) => layout[name] === name);
}

export function byNetwork<T>(value: (name: NetworkName) => T): Record<NetworkName, T> {
  return Object.fromEntries(networkNames.map((name) => [name, value(name)])) as Record<
    NetworkName,
    T
  >;
}

export interface PhysicalNetwork {
  readonly name: string;
  readonly interface?: string | undefined;
  readonly mtu: number;
  readonly onCompute: boolean;
  readonly tenantVlans?: string | undefined;
}

/** That of `networks.external` first, which needs no entry. */
export function physicalNetworksOf({
  networks,
  neutron,
  physicalNetworks,
}: Pick<Settings, "networks" | "neutron" | "physicalNetworks">): PhysicalNetwork[] {
  const listed = physicalNetworks.find(({ name }) => name === EXTERNAL);
  const others = physicalNetworks.filter((each) => each !== listed);
  if (!networks.external) return others;
  const { mtu } = networks.external;
  return [{ name: EXTERNAL, onCompute: neutron.distributedFloatingIps, ...listed, mtu }, ...others];
}

/** Whether the stack has `networks.external`. */
export function hasExternal({ physicalNetworks }: Pick<Cloud, "physicalNetworks">): boolean {
  return physicalNetworks.some(({ name }) => name === EXTERNAL);
}

/** What decides which ports a host needs. */
export interface Shape extends Pick<Cloud, "layout" | "physicalNetworks"> {
  readonly hosts: readonly { readonly roles: readonly Role[] }[];
  readonly octavia?: Pick<Cloud["octavia"], "amphora"> | undefined;
}

export const hasTunnelsOnControllers = ({ octavia }: Pick<Shape, "octavia">): boolean =>
  octavia?.amphora === true;

/** Undefined where one of these options has a mistake. */
export function shapeOf(
  { networks, neutron, octavia, physicalNetworks, vips }: Partial<Omit<Settings, "hosts">>,
  hosts: Shape["hosts"],
): Shape | undefined {
  if (!networks || !neutron || !physicalNetworks) return undefined;
  return {
    hosts,
    layout: layoutOf(networks, vips?.public),
    octavia,
    physicalNetworks: physicalNetworksOf({ networks, neutron, physicalNetworks }),
  };
}

export function physicalNetworksOn(
  { physicalNetworks }: Pick<Shape, "physicalNetworks">,
  roles: readonly Role[],
): PhysicalNetwork[] {
  return physicalNetworks.filter(
    ({ onCompute }) => roles.includes("network") || (onCompute && roles.includes("compute")),
  );
}

/** Of a host that the lab or libvirt creates. scripts/lab/lib.sh has the same names. */
export function createdPort(shape: Pick<Shape, "physicalNetworks">, name: string): string {
  return `prv${shape.physicalNetworks.findIndex((each) => each.name === name) + (hasExternal(shape) ? 0 : 1)}`;
}

const PURPOSES: Readonly<Record<Role, readonly NetworkName[]>> = {
  controller: ["management", "storage", "api"],
  compute: ["management", "tunnel", "storage", "migration"],
  network: ["management", "tunnel"],
  storage: ["management", "storage", "replication"],
  volume: ["management", "storage"],
  witness: ["management", "storage"],
};

/** Controllers alone are an identity service; with compute hosts it is a cloud. */
export function hasCompute(hosts: Shape["hosts"]): boolean {
  return hosts.some(({ roles }) => roles.includes("compute"));
}

export function portsNeeded(shape: Shape, roles: readonly Role[]): readonly PortName[] {
  const needed: PortName[] = roles
    .flatMap((role) => PURPOSES[role])
    .filter((purpose) => purpose !== "storage" || hasCompute(shape.hosts))
    .map((purpose) => shape.layout[purpose]);
  if (roles.includes("controller") && hasTunnelsOnControllers(shape))
    needed.push(shape.layout.tunnel);
  if (hasExternal({ physicalNetworks: physicalNetworksOn(shape, roles) })) needed.push("provider");
  return portNames.filter((port) => needed.includes(port));
}

/** Whether users and services share one address. */
export const hasOneVip = ({ vips }: Pick<Cloud, "vips">): boolean => vips.internal === vips.public;

/** With one VIP, users get an API's usual port, and services this much more. Above the proxies' ports, below those that Linux gives out. */
export const INTERNAL_PORT_OFFSET = 20_000;
