import type { NicConfig } from "./cloud";
import type { InterfaceConfig, Interfaces } from "./install";
import { interfaceName } from "./primitives";

/** What a host's interfaces are made of, down to its ports. Pure. */

export interface Link {
  readonly name: string;
  readonly kind: "bond" | "bridge" | "port" | "vlan";
  /** A bond's ports, a bridge's interface, or a VLAN's parent. */
  readonly lower: readonly string[];
  readonly vlan?: number | undefined;
  readonly mac?: string | undefined;
  readonly mode?: InterfaceConfig["mode"];
}

/** It has the name of the interface that is at fault. */
export class LinkError extends Error {
  constructor(
    readonly link: string,
    readonly what: string,
    readonly fix: string,
  ) {
    super(`interfaces.${link}: ${what}. Fix: ${fix}`);
  }
}

/** No port has such a name. */
const VIRTUAL = /^(?:bond|br|team|vlan)/;

/**
 * @param used The interfaces that have an address, or carry a physical network.
 * @throws LinkError
 */
export function linksOf(
  used: readonly NicConfig[],
  interfaces: Interfaces = {},
): Map<string, Link> {
  const described = withNics(used, interfaces);
  const links = new Map<string, Link>();
  const add = (name: string, above: readonly string[]): void => {
    if (above.includes(name))
      throw new LinkError(name, "it is a part of itself", "name what it is made of");
    const link = linkOf(name, described[name]);
    links.set(name, link);
    for (const lower of link.lower) add(lower, [...above, name]);
  };
  for (const { name } of used) add(name, []);
  // A port that has a name and no work yet.
  for (const [name, { mac }] of Object.entries(interfaces)) if (mac) add(name, []);
  checkMembers(links, used);
  return links;
}

/** The ports below an interface. */
export function portsOf(links: ReadonlyMap<string, Link>, name: string): Link[] {
  const link = links.get(name)!;
  return link.kind === "port" ? [link] : link.lower.flatMap((each) => portsOf(links, each));
}

/** The bond or bridge that has it. */
export function masterOf(links: ReadonlyMap<string, Link>, name: string): Link | undefined {
  return mastersOf(links, name)[0];
}

function mastersOf(links: ReadonlyMap<string, Link>, name: string): Link[] {
  return [...links.values()].filter(({ kind, lower }) => kind !== "vlan" && lower.includes(name));
}

/** An entry of `nics` names the ports of the bond below it, and the MAC address that a VLAN has from its parent. */
function withNics(used: readonly NicConfig[], interfaces: Interfaces): Interfaces {
  const all = { ...interfaces };
  const below = (name: string, throughBridges: boolean, depth = 0): string => {
    const lower = parentOf(name, all[name])?.parent ?? (throughBridges && all[name]?.bridge);
    // `linksOf` reports a circle.
    return lower && depth < 8 ? below(lower, throughBridges, depth + 1) : name;
  };
  for (const { bond, mac, name } of used) {
    if (bond) all[below(name, true)] = { bond, ...all[below(name, true)] };
    if (mac) all[below(name, false)] = { mac, ...all[below(name, false)] };
  }
  return all;
}

function parentOf(
  name: string,
  { bond, bridge, parent, vlan }: InterfaceConfig = {},
): { parent: string; vlan: number | undefined } | undefined {
  if (parent !== undefined) return { parent, vlan };
  const [, lower, id] = /^(.+)\.(\d+)$/.exec(name) ?? [];
  return lower && !bond && !bridge ? { parent: lower, vlan: vlan ?? Number(id) } : undefined;
}

function linkOf(name: string, entry: InterfaceConfig = {}): Link {
  const { bond, bridge, mac, mode, parent } = entry;
  const refuse = (what: string, fix: string): never => {
    throw new LinkError(name, what, fix);
  };
  if (!interfaceName.safeParse(name).success)
    refuse("this is not the name of a network interface", "use at most 15 letters and digits");
  if ([bond, bridge, parent].filter(Boolean).length > 1)
    refuse("expected one of bond, bridge and parent, got more", "keep one");
  if (mode && !bond) refuse("it has a mode, and is no bond", "set bond, or remove mode");
  const vlan = parentOf(name, entry);
  if (vlan ? !vlan.vlan || vlan.vlan > 4094 : entry.vlan)
    refuse("expected a VLAN's parent and its id from 1 to 4094", "set both parent and vlan");
  if (vlan) return { name, kind: "vlan", lower: [vlan.parent], vlan: vlan.vlan, mac };
  if (bond) return { name, kind: "bond", lower: bond, mac, mode };
  if (bridge) return { name, kind: "bridge", lower: [bridge], mac };
  if (VIRTUAL.test(name))
    refuse(
      `nothing says what ${name} is made of`,
      "set it to one such as {bond: [eno1, eno2]}, {bridge: eno2} or {parent: bond0, vlan: 110}",
    );
  return { name, kind: "port", lower: [], mac };
}

function checkMembers(links: ReadonlyMap<string, Link>, used: readonly NicConfig[]): void {
  const all = [...links.values()];
  for (const { kind, mac, name } of all) {
    const [master, second] = mastersOf(links, name);
    if (second)
      throw new LinkError(name, `it is in ${master!.name} and in ${second.name}`, "keep it in one");
    const hasVlan = all.some((each) => each.kind === "vlan" && each.lower.includes(name));
    if (master && (used.some((each) => each.name === name) || (hasVlan && master.kind === "bond")))
      throw new LinkError(
        name,
        `it is in ${master.name}, so it can't carry a network itself`,
        `name ${master.name} in its place`,
      );
    const twin = all.find((each) => each.kind === "port" && each.mac === mac);
    if (kind === "port" && mac && twin!.name !== name)
      throw new LinkError(name, `it has the MAC address of ${twin!.name}`, "set its own");
  }
}
