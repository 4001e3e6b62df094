import type { NetworkName, Role } from "../../components/config";
import { formatCidr, parseCidr } from "../../components/config/network";
import { contains } from "../../components/config/spans";
import { valueAt } from "../../components/config/tree";
import type { Hints } from "../operations/discover/networks";
import { addressOn } from "./hosts";
import { tunnelMtu } from "./neutron";
import { commonest } from "./settings";
import { entryOf, type Site, withRole } from "./site";
import { type Side, vipOf } from "./vips";

/** The hosts' networks. kolla-ansible's files name interfaces, and Ansible finds the addresses on the hosts. */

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

/** With `--discover`, an interface is taken only if the first host has it for a network. */
export function confirmInterfaces(site: Site): void {
  const nics = valueAt(site.ledger.options(), ["hosts", 0, "nics"]) as Record<
    string,
    { name: string }
  >;
  for (const purpose of Object.keys(NETWORKS) as Purpose[]) {
    const name = interfaceOf(site, site.hosts[0]!.name, purpose);
    const network = Object.keys(nics).find((each) => nics[each]!.name === name);
    if (network) site.ledger.from(settingOf(purpose)).set(`hosts.0.nics.${network}.name`, name);
  }
}

const around = (address?: string, prefix = "24"): string | undefined =>
  address && formatCidr(parseCidr(`${address}/${prefix}`)!);

function aroundVip(site: Site, side: Side): string | undefined {
  const vip = vipOf(site, side);
  return around(vip?.address, vip?.prefix);
}

export const managementCidr = (site: Site): string | undefined => aroundVip(site, "internal");

function describeCidr(site: Site, purpose: Purpose): void {
  const [{ ask }, cidr] = [site.ledger.from(), cidrOf(site, purpose)];
  if (cidr) ask(`networks.${purpose}.cidr`, cidr, "the prefix is a guess");
  else ask(`networks.${purpose}.cidr`, null, `the network of ${settingOf(purpose)}`);
}

/** The settings that name the interface of a network. */
const settingsOf = (site: Site, network: Purpose): string[] =>
  (Object.keys(NETWORKS) as Purpose[])
    .filter((each) => servedBy(site, each) === network && hostsOn(site, each).length > 0)
    .map(settingOf);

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
export function describeNetworks(site: Site): void {
  const { ledger } = site;
  const management = managementCidr(site);
  const vip = vipOf(site, "external")?.address;
  const mtu = tunnelMtu(site);
  for (const purpose of Object.keys(NETWORKS) as Purpose[]) {
    const first = servedBy(site, purpose);
    if (isOwn(site, purpose)) {
      describeCidr(site, purpose);
      const draft = ledger.from(...settingsOf(site, purpose));
      const name = commonInterface(site, purpose);
      if (name) draft.set(`inventory.nics.${purpose}`, { name });
      else
        draft.askLike(
          `inventory.nics.${purpose}`,
          "{name: eno1}",
          `the site's files don't tell ${settingOf(purpose)}`,
        );
    } else if (purpose !== "api" && first !== "management")
      ledger.from().ask(`networks.${purpose}.cidr`, null, `the same as networks.${first}.cidr`);
    else continue;
    if (mtu.value && first === servedBy(site, "tunnel"))
      ledger.from(mtu).set(`networks.${purpose}.mtu`, mtu.value);
  }
  if (vip && management && !contains(management, vip) && servedBy(site, "api") === "management")
    ledger
      .from()
      .doubt(
        "networks.management",
        `the public VIP ${vip} is on its interface, but outside of this range. Widen the range, or add networks.api on a VLAN`,
      );
}

function isOwn(site: Site, purpose: Purpose): boolean {
  const isOnManagement =
    purpose === "api" &&
    contains(managementCidr(site) ?? "", vipOf(site, "external")?.address ?? "");
  return servedBy(site, purpose) === purpose && !isOnManagement;
}

function cidrOf(site: Site, purpose: Purpose): string | undefined {
  if (purpose === "management") return managementCidr(site);
  if (purpose === "api") return aroundVip(site, "external");
  return around(addressOn(site, hostsOn(site, purpose)[0]!, NETWORKS[purpose][0]).value);
}

function commonInterface(site: Site, purpose: Purpose): string | undefined {
  return commonest(
    hostsOn(site, purpose).flatMap((host) => interfaceOf(site, host, purpose) ?? []),
  );
}

/** The interfaces that differ, and the addresses beside the management network. */
export function describePorts(site: Site): void {
  const { ledger } = site;
  const all = Object.keys(NETWORKS) as Purpose[];
  for (const purpose of all.filter((each) => isOwn(site, each))) {
    const [common, cidr] = [commonInterface(site, purpose), cidrOf(site, purpose)];
    const served = all.filter((each) => servedBy(site, each) === purpose);
    const draft = ledger.from(...settingsOf(site, purpose));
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
      if (purpose === "management") continue;
      const address = addressOn(site, host, NETWORKS[purpose][0], cidr);
      ledger
        .from(address)
        .take(
          `${at}.addresses.${purpose}`,
          address.value,
          `the address of ${host} on ${name ?? `the ${purpose} network`}`,
        );
    }
  }
}
