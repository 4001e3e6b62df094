import { hyphenated } from "../../components/config/primitives";
import { some } from "../../components/util/text";
import type { Draft } from "../operations/discover/draft";
import { askProviderNetworks } from "../operations/discover/propose";
import { confOf, type Merged } from "./overrides";
import { commonest, type Found } from "./settings";
import { entryOf, type Site, withRole } from "./site";
import { isTrue, listOf } from "./template";

/** Physical networks, and Neutron's other settings. Provider networks are in the old cloud's database, and not in its files. */

const NONE: Found<never> = { value: undefined, from: [] };

const neutronConf = (site: Site): Merged =>
  confOf("neutron", "neutron-server", withRole(site, "controller"));

function iniOf(name: string, hosts: readonly string[]): Merged {
  return { files: [`neutron/${name}.ini`, `neutron/HOST/${name}.ini`], hosts };
}

const ml2Conf = (site: Site): Merged => iniOf("ml2_conf", withRole(site, "controller"));

const ml2 = (site: Site, section: string, option: string): Found =>
  site.overrides.option(ml2Conf(site), section, option) ?? NONE;

const isOvn = ({ settings }: Site): boolean => settings.text("neutron_plugin_agent") === "ovn";

/** The `NAME:…` entries of an option. */
const entriesOf = ({ value }: Found): string[][] =>
  listOf(value).map((entry) => entry.split(/\s*:\s*/));

/** What they say about one physical network. */
const entriesFor = (found: Found, name: string): string[][] =>
  entriesOf(found).flatMap(([network, ...rest]) => (network === name && rest[0] ? [rest] : []));

const numberIn = ({ from, value }: Found): Found<number> =>
  Number(value) ? { from, value: Number(value) } : NONE;

const physicalMtu = (site: Site): Found<number> =>
  numberIn(site.overrides.option(neutronConf(site), "DEFAULT", "global_physnet_mtu") ?? NONE);

/** Neutron takes the smaller one. */
export function tunnelMtu(site: Site): Found<number> {
  const [physical, path] = [physicalMtu(site), numberIn(ml2(site, "ml2", "path_mtu"))];
  const value = Math.min(physical.value ?? 1500, path.value ?? Infinity);
  const from = [physical, path].flatMap((each) => (each.value === value ? each.from : []));
  return from.length > 0 ? { value, from } : NONE;
}

export function describeNeutron(draft: Draft, site: Site): void {
  const { ledger, settings } = site;
  const distributed = distributedFloatingIps(site);
  if (distributed.value) ledger.from(distributed).set("neutron.distributedFloatingIps", true);
  describeDns(site);

  const onCompute = ["enable_neutron_provider_networks", "computes_need_external_bridge"].filter(
    (name) => settings.isOn(name),
  );
  const names = physicalNames(site);
  draft.set("physicalNetworks", []);
  for (const [i, name] of names.value!.entries()) {
    ledger.from(names).set(`physicalNetworks.${i}.name`, hyphenated(name));
    describePhysical(site, name, i, {
      value: onCompute.length > 0 || distributed.value,
      from: onCompute,
    });
  }
  doubtOtherNames(site, names.value!);
  askProviderNetworks(draft, hyphenated(names.value![0]!));
}

/** OVN and the agents each have their own switch. */
function distributedFloatingIps(site: Site): Found<boolean> {
  const { overrides, settings } = site;
  if (!isOvn(site))
    return {
      value:
        settings.isOn("enable_neutron_dvr") && settings.text("neutron_compute_dvr_mode") === "dvr",
      from: ["enable_neutron_dvr"],
    };
  const usual = settings.found("neutron_ovn_distributed_fip");
  const { from, value } = overrides.over(
    usual,
    ml2Conf(site),
    "ovn",
    "enable_distributed_floating_ip",
  );
  return { value: isTrue(value), from };
}

function describeDns(site: Site): void {
  const { ledger, overrides, settings } = site;
  const named = settings.found("neutron_dns_domain");
  const domain = overrides.over(named, neutronConf(site), "DEFAULT", "dns_domain");
  if (domain.value) ledger.from(domain).set("neutron.domain", domain.value.replace(/\.$/, ""));
  const usual = settings.isSet("neutron_dnsmasq_dns_servers")
    ? settings.found("neutron_dnsmasq_dns_servers")
    : NONE;
  const servers = isOvn(site)
    ? overrides.over(usual, ml2Conf(site), "ovn", "dns_servers")
    : overrides.over(
        usual,
        iniOf("dhcp_agent", withRole(site, "network")),
        "DEFAULT",
        "dnsmasq_dns_servers",
      );
  if (servers.value) ledger.from(servers).set("neutron.nameservers", listOf(servers.value));
  else if (servers === NONE && !isOvn(site))
    ledger
      .from()
      .ask(
        "neutron.nameservers",
        ["1.1.1.1", "8.8.8.8", "8.8.4.4"],
        "kolla-ansible's default sends the servers' queries to these public name servers",
      );
}

/** A host's physical networks, in the order of its ports. Empty if the site doesn't name them. */
function namesOn(site: Site, host: string): Found<string[]> {
  const { overrides, settings } = site;
  const usual = settings.found("neutron_physical_networks", [host]);
  const agent = iniOf("openvswitch_agent", [host]);
  const mappings = isOvn(site) ? undefined : overrides.option(agent, "ovs", "bridge_mappings");
  const names = listOf(settings.of(host, "neutron_bridge_name")).map(
    (bridge) => entriesOf(mappings ?? NONE).find((entry) => entry[1] === bridge)?.[0],
  );
  if (!mappings || !names.every((name) => name !== undefined))
    return { ...usual, value: listOf(usual.value) };
  overrides.replaced.add("neutron_physical_networks");
  return { value: names, from: mappings.from };
}

/** At least one. */
function physicalNames(site: Site): Found<string[]> {
  const hosts = withRole(site, "network", "compute");
  const count = (host: string, name: string): number => listOf(site.settings.of(host, name)).length;
  const all = hosts.map((host) => {
    const named = namesOn(site, host);
    const length = Math.max(
      count(host, "neutron_external_interface"),
      count(host, "neutron_bridge_name"),
    );
    return named.value!.length > 0
      ? named
      : { value: Array.from({ length }, (_, i) => `physnet${i + 1}`), from: [] };
  });
  // Hosts that have no physical network keep the default name.
  const named = all.filter(({ from }) => from.length > 0);
  const chosen = (named.length > 0 ? named : all).sort((a, b) => b.value!.length - a.value!.length);
  const value = [...new Set(chosen.flatMap((each) => each.value!))];
  return {
    value: value.length > 0 ? value : ["physnet1"],
    from: [...new Set(chosen.flatMap(({ from }) => from))],
  };
}

/** Options of ml2_conf.ini can name networks that no setting gives a port. */
function doubtOtherNames(site: Site, names: readonly string[]): void {
  const options = [
    ml2(site, "ml2_type_vlan", "network_vlan_ranges"),
    ml2(site, "ml2_type_flat", "flat_networks"),
    ml2(site, "ml2", "physical_network_mtus"),
  ];
  const othersIn = (found: Found): string[] =>
    entriesOf(found).flatMap(([name]) => (name === "*" || names.includes(name!) ? [] : name!));
  const others = [...new Set(options.flatMap(othersIn))];
  if (others.length > 0)
    site.ledger
      .from(...options.filter((each) => othersIn(each).length > 0))
      .doubt(
        "physicalNetworks",
        `ml2_conf.ini also names ${others.join(", ")}, and the site's files give no port for that. Rename or add a network if you use it`,
      );
}

function describePhysical(
  site: Site,
  name: string,
  index: number,
  wasOnCompute: Found<boolean>,
): void {
  const { ledger, settings } = site;
  const at = `physicalNetworks.${index}`;
  const vlans = ml2(site, "ml2_type_vlan", "network_vlan_ranges");
  const ranges = entriesFor(vlans, name).map((range) => range.join("-"));
  const onCompute = wasOnCompute.value! || ranges.length > 0;
  ledger.from(wasOnCompute).set(`${at}.onCompute`, onCompute);
  const mtus = ml2(site, "ml2", "physical_network_mtus");
  const own = numberIn({ ...mtus, value: entriesFor(mtus, name)[0]?.[0] });
  const mtu = own.value ? own : physicalMtu(site);
  if (mtu.value) ledger.from(mtu).set(`${at}.mtu`, mtu.value);

  const hosts = [
    ...new Set([...withRole(site, "network"), ...(onCompute ? withRole(site, "compute") : [])]),
  ];
  // A host can have only some of the networks, in its own order.
  const portOf = (host: string): string | undefined => {
    const names = namesOn(site, host).value!;
    const ports = listOf(settings.of(host, "neutron_external_interface"));
    return ports[names.length > 0 ? names.indexOf(name) : index];
  };
  const common = commonest(
    (hosts.length > 0 ? hosts : withRole(site, "controller")).flatMap((host) => portOf(host) ?? []),
  );
  const { doubt, take } = ledger.from("neutron_external_interface");
  take(`${at}.interface`, common, "the site's files don't tell neutron_external_interface");
  for (const host of hosts.filter((each) => portOf(each) !== common))
    take(
      `${entryOf(site, host)}.providerPorts.${hyphenated(name)}`,
      portOf(host),
      `the port of ${host} for ${name}`,
    );

  const inUse = hosts.filter((host) =>
    ["api", "tunnel", "storage", "kolla_external_vip"].some(
      (each) => portOf(host) && portOf(host) === settings.of(host, `${each}_interface`),
    ),
  );
  if (hosts.some((host) => portOf(host) === "lo"))
    doubt(`${at}.interface`, "lo leads nowhere. Name a port, or remove this network");
  else if (inUse.length > 0)
    doubt(
      `${at}.interface`,
      `this port has an address on ${some(inUse)}. It has to be a Linux bridge: see "Share a bond" in docs/networks.md`,
    );
  if (ranges.length > 0)
    describeVlans(site, `${at}.tenantVlans`, { ...vlans, value: ranges.join() });
}

function describeVlans(site: Site, option: string, ranges: Found): void {
  const { ledger, overrides, settings } = site;
  const usual = settings.found("neutron_tenant_network_types");
  const types = overrides.over(usual, ml2Conf(site), "ml2", "tenant_network_types");
  if (listOf(types.value)[0] === "vlan") ledger.from(ranges, types).set(option, ranges.value);
  else {
    ledger.from(ranges).set(option, ranges.value);
    ledger
      .from(types)
      .doubt(
        option,
        "projects will get these VLANs before tunnels, unlike in the old cloud. Provider networks need no range, so you can remove it",
      );
  }
}
