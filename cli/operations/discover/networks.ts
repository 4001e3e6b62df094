import type { NetworkName } from "../../../components/config";
import { formatCidr, parseCidr } from "../../../components/config/network";
import { contains } from "../../../components/config/spans";
import type { Link } from "../../../components/guards/precheck/facts";
import type { Machine } from "./machine";

/** Which of the servers' networks and ports may serve what. */

/** Names of interfaces that the operator has chosen already. */
export type Hints = Readonly<Partial<Record<NetworkName, string | undefined>>>;

/** A machine's address and interface on a network. */
export function attachment(
  { addresses, links }: Machine,
  cidr: string,
): { address: string; link: Link } | undefined {
  const own = addresses.find(({ address }) => contains(cidr, address));
  const link = links.find(({ name }) => name === own?.nic);
  return own && link && { address: own.address, link };
}

/** Those that all are on. A bridge for containers has the same address everywhere. */
export function commonNetworks(machines: readonly Machine[]): string[] {
  const first = machines[0]!;
  return first.addresses
    .map(({ address, prefix }) => formatCidr(parseCidr(`${address}/${prefix}`)!))
    .filter((cidr) => !cidr.endsWith("/32") && attachment(first, cidr)?.link.carrier)
    .filter(
      (cidr) =>
        new Set(machines.flatMap((each) => attachment(each, cidr)?.address ?? [])).size ===
        machines.length,
    );
}

/** The cidr for each purpose that has its own. */
export function purposes(machines: readonly Machine[], hints: Hints): Map<NetworkName, string> {
  const first = machines[0]!;
  const left = commonNetworks(machines);
  if (left.length === 0)
    throw new Error(
      "expected an IPv4 network that all hosts are on, got none. Fix: give each an address on the management network",
    );
  const chosen = new Map<NetworkName, string>();
  const take = (purpose: NetworkName, fits: (link: Link, cidr: string) => boolean): void => {
    const index = left.findIndex((cidr) => fits(attachment(first, cidr)!.link, cidr));
    if (index >= 0 && !chosen.has(purpose)) chosen.set(purpose, left.splice(index, 1)[0]!);
  };
  take("management", ({ name }) => name === hints.management);
  take("management", (_, cidr) => contains(cidr, first.ssh.address));
  take("management", () => true);
  for (const [purpose, pattern] of [
    ["tunnel", /tun|overlay|vxlan/],
    ["storage", /sto|ceph/],
    ["external", /ext|pub/],
    ["migration", /mig/],
  ] as const)
    take(purpose, ({ name }) => (hints[purpose] ? name === hints[purpose] : pattern.test(name)));
  take("external", (_, cidr) => contains(cidr, first.gateway ?? ""));
  for (const purpose of ["storage", "tunnel"] as const)
    take(purpose, ({ mtu }) => !hints[purpose] && mtu > 1500);
  return chosen;
}

/** For Open vSwitch: a spare port, or else one whose VLANs the host uses, or else a Linux bridge. */
export function providerPort({
  addresses,
  links,
}: Machine): { link: Link; isSpare: boolean } | undefined {
  const usable = links.filter(
    ({ carrier, master, name }) =>
      carrier && !master && !/^(?:lo$|docker|virbr|veth|tap|enx|usb|idrac)/.test(name),
  );
  const bare = usable.filter(({ name }) => !addresses.some(({ nic }) => nic === name));
  const spare = bare.filter(({ name }) => !links.some(({ parent }) => parent === name));
  const link = spare[0] ?? bare[0] ?? usable.find(({ kind }) => kind === "bridge");
  return link && { link, isSpare: spare.includes(link) };
}

/** As `hosts[].nics` has it. */
export function nicOption({ links }: Machine, { mac, name, parent = name }: Link): object {
  const bond = links.filter(({ master }) => master === parent).map((each) => each.name);
  const isBond = links.some((each) => each.name === parent && each.kind === "bond");
  return { name, mac, ...(isBond && bond.length > 1 && { bond }) };
}
