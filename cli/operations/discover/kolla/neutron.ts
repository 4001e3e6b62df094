import { hyphenated } from "../../../../components/config/primitives";
import { some } from "../../../../components/util/text";
import type { Draft } from "../draft";
import { askProviderNetworks } from "../propose";
import { entryOf, type Site, withRole } from "./site";

/** Physical networks, and Neutron's other settings. Provider networks are in the old cloud's database, and not in its files. */

const NEUTRON_CONF = ["neutron.conf", "neutron/neutron-server.conf"];
const ML2_CONF = ["neutron/ml2_conf.ini"];

const listOf = (text = ""): string[] => text.split(/\s*,\s*/).filter(Boolean);

/** What `NAME:…` entries of an option of ml2_conf.ini say about one physical network. */
function entriesFor(
  { overrides }: Site,
  section: string,
  option: string,
  name: string,
): string[][] {
  return listOf(overrides.option(ML2_CONF, section, option))
    .map((entry) => entry.split(/\s*:\s*/))
    .flatMap(([network, ...rest]) => (network === name && rest.length > 0 ? [rest] : []));
}

function physicalMtu({ overrides }: Site): number | undefined {
  return Number(overrides.option(NEUTRON_CONF, "DEFAULT", "global_physnet_mtu")) || undefined;
}

/** Neutron takes the smaller one. */
export function tunnelMtu(site: Site): number | undefined {
  const pathMtu = Number(site.overrides.option(ML2_CONF, "ml2", "path_mtu")) || Infinity;
  const mtu = Math.min(physicalMtu(site) ?? 1500, pathMtu);
  return mtu === 1500 ? undefined : mtu;
}

export function describeNeutron(draft: Draft, site: Site): void {
  const { overrides, settings } = site;
  const agent = settings.isSet("neutron_plugin_agent") && settings.text("neutron_plugin_agent");
  const [ofOvn, ofAgents] = [
    settings.isOn("neutron_ovn_distributed_fip"),
    settings.isOn("enable_neutron_dvr"),
  ];
  // Each has an effect with only one of the two.
  const isDistributed = (ofOvn && agent !== "openvswitch") || (ofAgents && agent !== "ovn");
  if (isDistributed) draft.set("neutron.distributedFloatingIps", true);
  const domain =
    overrides.option(NEUTRON_CONF, "DEFAULT", "dns_domain") ?? settings.text("neutron_dns_domain");
  if (domain) draft.set("neutron.domain", domain.replace(/\.$/, ""));
  const nameservers = listOf(
    overrides.option(ML2_CONF, "ovn", "dns_servers") ??
      settings.text("neutron_dnsmasq_dns_servers"),
  );
  if (nameservers.length > 0) draft.set("neutron.nameservers", nameservers);

  const onCompute = settings.isOn("enable_neutron_provider_networks") || isDistributed;
  const names = physicalNames(site);
  draft.set("physicalNetworks", []);
  for (const [i, name] of names.entries()) describePhysical(draft, site, name, i, onCompute);
  askProviderNetworks(draft, hyphenated(names[0]!));
}

const portsOf = ({ settings }: Site, host: string): string[] =>
  listOf(settings.of(host, "neutron_external_interface"));

function physicalNames(site: Site): string[] {
  const { settings } = site;
  const hosts = withRole(site, "network", "compute");
  const longest = (name: string): string[] =>
    hosts.map((host) => listOf(settings.of(host, name))).sort((a, b) => b.length - a.length)[0] ??
    [];
  const named = longest("neutron_physical_networks");
  const count = Math.max(
    1,
    longest("neutron_external_interface").length,
    longest("neutron_bridge_name").length,
  );
  return named.length > 0 ? named : Array.from({ length: count }, (_, i) => `physnet${i + 1}`);
}

function describePhysical(
  draft: Draft,
  site: Site,
  name: string,
  index: number,
  wasOnCompute: boolean,
): void {
  const { overrides, settings } = site;
  const at = `physicalNetworks.${index}`;
  const ranges = entriesFor(site, "ml2_type_vlan", "network_vlan_ranges", name).map((range) =>
    range.join("-"),
  );
  const onCompute = wasOnCompute || ranges.length > 0;
  const hosts = [
    ...new Set([...withRole(site, "network"), ...(onCompute ? withRole(site, "compute") : [])]),
  ];
  // A host can have only some of the networks, in its own order.
  const portOf = (host: string): string | undefined => {
    const own = listOf(settings.of(host, "neutron_physical_networks"));
    return portsOf(site, host)[own.length > 0 ? own.indexOf(name) : index];
  };
  const common = (hosts.length > 0 ? hosts : withRole(site, "controller"))
    .map(portOf)
    .find(Boolean);
  const mtu =
    Number(entriesFor(site, "ml2", "physical_network_mtus", name)[0]?.[0]) || physicalMtu(site);
  draft.set(at, { name: hyphenated(name), onCompute, mtu });
  draft.take(`${at}.interface`, common, "the site's files don't tell neutron_external_interface");
  for (const host of hosts.filter((each) => portOf(each) !== common))
    draft.take(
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
    draft.doubt(`${at}.interface`, "lo leads nowhere. Name a port, or remove this network");
  else if (inUse.length > 0)
    draft.doubt(
      `${at}.interface`,
      `this port has an address on ${some(inUse)}. It has to be a Linux bridge: see "Share a bond" in docs/networks.md`,
    );

  if (ranges.length === 0) return;
  draft.set(`${at}.tenantVlans`, ranges.join());
  const types =
    overrides.option(ML2_CONF, "ml2", "tenant_network_types") ??
    settings.text("neutron_tenant_network_types");
  if (listOf(types)[0] !== "vlan")
    draft.doubt(
      `${at}.tenantVlans`,
      "projects will get these VLANs before tunnels, unlike in the old cloud. Provider networks need no range, so you can remove it",
    );
}
