import { isIPv4 } from "node:net";
import type { NetworkName, Role } from "../../../../components/config";
import { formatCidr, parseCidr } from "../../../../components/config/network";
import { contains } from "../../../../components/config/spans";
import type { Draft } from "../draft";
import type { Hints } from "../networks";
import { addressOn } from "./hosts";
import { tunnelMtu } from "./neutron";
import { entryOf, type Site, withRole } from "./site";

/** The hosts' networks and the VIPs. kolla-ansible's files name interfaces, and Ansible finds the addresses on the hosts. */

/** For each network, the NAME of kolla-ansible's NAME_interface, and who needs it. */
const NETWORKS = {
  management: ["api", ["controller", "compute", "network", "storage", "volume"]],
  tunnel: ["tunnel", ["compute", "network"]],
  storage: ["storage", ["controller", "compute", "storage", "volume"]],
  api: ["kolla_external_vip", ["controller"]],
  migration: ["migration", ["compute"]],
} as const satisfies Partial<Record<NetworkName, readonly [string, readonly Role[]]>>;

type Purpose = keyof typeof NETWORKS;

const settingOf = (purpose: Purpose): string => `${NETWORKS[purpose][0]}_interface`;

const hostsOn = (site: Site, purpose: Purpose): string[] => withRole(site, ...NETWORKS[purpose][1]);

function interfaceOf({ settings }: Site, host: string, purpose: Purpose): string | undefined {
  // Newer releases have no storage_interface.
  const isUnset = purpose === "storage" && !settings.isSet(settingOf(purpose), [host]);
  return settings.of(host, settingOf(isUnset ? "management" : purpose));
}

/** The interfaces of the first host, for `--discover`. */
export function hintsOf(site: Site): Hints {
  const of = (purpose: Purpose): string | undefined =>
    interfaceOf(site, site.hosts[0]!.name, purpose);
  return {
    management: of("management"),
    tunnel: of("tunnel"),
    storage: of("storage"),
    external: of("api"),
    migration: of("migration"),
  };
}

function vipOf({ settings, hosts }: Site, kind: "external" | "internal"): string | undefined {
  const address = settings.of(hosts[0]!.name, `kolla_${kind}_vip_address`) ?? "";
  return isIPv4(address) ? address : undefined;
}

const around = (address?: string): string | undefined =>
  address && formatCidr(parseCidr(`${address}/24`)!);

export const managementCidr = (site: Site): string | undefined => around(vipOf(site, "internal"));

export function describeVips(draft: Draft, site: Site): void {
  const [internal, external] = [vipOf(site, "internal"), vipOf(site, "external")];
  draft.ask("vips", {}, "these are the old cloud's. Choose others if both clouds will run at once");
  draft.take("vips.internal", internal, "kolla_internal_vip_address gives no IPv4 address");
  draft.take("vips.public", external, "kolla_external_vip_address gives no IPv4 address");
}

function describeCidr(draft: Draft, purpose: Purpose, cidr: string | undefined): void {
  if (cidr) draft.ask(`networks.${purpose}.cidr`, cidr, "the prefix is a guess");
  else draft.ask(`networks.${purpose}.cidr`, null, `the network of ${settingOf(purpose)}`);
}

/** The first network that has the same interface on all hosts that need both. */
function servedBy(site: Site, purpose: Purpose): Purpose {
  return (Object.keys(NETWORKS) as Purpose[]).find((other) => {
    const both = hostsOn(site, purpose).filter((host) => hostsOn(site, other).includes(host));
    return (
      other === purpose ||
      ((both.length > 0 || other === "management") &&
        both.every((host) => interfaceOf(site, host, purpose) === interfaceOf(site, host, other)))
    );
  })!;
}

/** The networks, and the interfaces that most hosts have. */
export function describeNetworks(draft: Draft, site: Site): void {
  const management = managementCidr(site);
  const vip = vipOf(site, "external");
  const mtu = tunnelMtu(site);
  for (const purpose of Object.keys(NETWORKS) as Purpose[]) {
    const first = servedBy(site, purpose);
    if (isOwn(site, purpose)) {
      describeCidr(draft, purpose, cidrOf(site, purpose));
      const name = commonInterface(site, purpose);
      if (name) draft.set(`inventory.nics.${purpose}`, { name });
      else
        draft.askLike(
          `inventory.nics.${purpose}`,
          "{name: eno1}",
          `the site's files don't tell ${settingOf(purpose)}`,
        );
    } else if (purpose !== "api" && first !== "management")
      draft.ask(`networks.${purpose}.cidr`, null, `the same as networks.${first}.cidr`);
    else continue;
    if (mtu && first === servedBy(site, "tunnel")) draft.set(`networks.${purpose}.mtu`, mtu);
  }
  if (vip && management && !contains(management, vip) && servedBy(site, "api") === "management")
    draft.doubt(
      "networks.management",
      `the public VIP ${vip} is on its interface, but outside of this range. Widen the range, or add networks.api on a VLAN`,
    );
}

function isOwn(site: Site, purpose: Purpose): boolean {
  const isOnManagement =
    purpose === "api" && contains(managementCidr(site) ?? "", vipOf(site, "external") ?? "");
  return servedBy(site, purpose) === purpose && !isOnManagement;
}

function cidrOf(site: Site, purpose: Purpose): string | undefined {
  if (purpose === "management") return managementCidr(site);
  if (purpose === "api") return around(vipOf(site, "external"));
  return around(addressOn(site, hostsOn(site, purpose)[0]!, NETWORKS[purpose][0]));
}

function commonInterface(site: Site, purpose: Purpose): string | undefined {
  const names = hostsOn(site, purpose).flatMap((host) => interfaceOf(site, host, purpose) ?? []);
  const count = (name: string): number => names.filter((each) => each === name).length;
  return [...new Set(names)].sort((a, b) => count(b) - count(a))[0];
}

/** The interfaces that differ, and the addresses beside the management network. */
export function describePorts(draft: Draft, site: Site): void {
  const all = Object.keys(NETWORKS) as Purpose[];
  for (const purpose of all.filter((each) => isOwn(site, each))) {
    const [common, cidr] = [commonInterface(site, purpose), cidrOf(site, purpose)];
    const served = all.filter((each) => servedBy(site, each) === purpose);
    for (const host of new Set(served.flatMap((each) => hostsOn(site, each)))) {
      const [at, name] = [
        entryOf(site, host),
        interfaceOf(
          site,
          host,
          served.find((each) => hostsOn(site, each).includes(host))!,
        ),
      ];
      if (name !== common)
        draft.take(
          `${at}.nics.${purpose}.name`,
          name,
          `the site's files don't tell ${settingOf(purpose)} of ${host}`,
        );
      if (purpose !== "management")
        draft.take(
          `${at}.addresses.${purpose}`,
          addressOn(site, host, NETWORKS[purpose][0], cidr),
          `the address of ${host} on ${name ?? `the ${purpose} network`}`,
        );
    }
  }
}
