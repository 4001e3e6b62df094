import type { OpenStack } from "../../../../../components/access/openstack";
import { type Named, neutron, type Neutron } from "../../api";
import type { Draft, FloatingIp, Port, Project } from "../../plan";

/** What a project has in Neutron. */

export interface Networking {
  readonly part: Draft<Project>;
  readonly notes: readonly string[];
  /** @param macs In the order of the server's interfaces. */
  readonly ofServer: (
    id: string,
    macs: readonly string[],
  ) => { ports: Draft<Port>[]; blockers: string[] };
}

/** A plan refers to things by name, and OpenStack's names needn't differ. */
function namesOf(things: readonly Named[]): Map<string, string> {
  const isUnique = (name: string): boolean =>
    name !== "" && things.filter((each) => each.name === name).length === 1;
  return new Map(
    things.map(({ id, name }) => [
      id,
      isUnique(name) ? name : `${name.slice(0, 240) || "unnamed"}-${id.slice(0, 8)}`,
    ]),
  );
}

/** The new cloud's configuration decides about these. */
const isPhysical = (network: Neutron["networks"]): boolean =>
  network["router:external"] ||
  network["provider:network_type"] === "flat" ||
  (network.shared && network["provider:network_type"] === "vlan");

const ROUTER_INTERFACE = /^network:(router_interface|ha_router_replicated_interface)/;

/** @param all The networks of the whole cloud. */
export async function networkingOf(
  api: OpenStack,
  project_id: string,
  all: readonly Neutron["networks"][],
): Promise<Networking> {
  const list = <K extends keyof Neutron>(kind: K): Promise<Neutron[K][]> =>
    neutron(api, kind, { project_id });
  const [ports, routers, floating, groups] = [
    await list("ports"),
    await list("routers"),
    await list("floatingips"),
    await list("security-groups"),
  ];
  const own = all.filter((each) => each.project_id === project_id && !isPhysical(each));
  const [ownNames, groupNames, routerNames] = [namesOf(own), namesOf(groups), namesOf(routers)];
  const networkName = (id: string): string =>
    ownNames.get(id) ?? (all.find((each) => each.id === id)!.name || id);
  const notes: string[] = [];

  const floatingIp = (each: Neutron["floatingips"]): Draft<FloatingIp> => ({
    network: networkName(each.floating_network_id),
    address: each.floating_ip_address,
    to: each.fixed_ip_address ?? undefined,
  });
  const portOf = (port: Neutron["ports"]): Draft<Port> => ({
    network: networkName(port.network_id),
    mac: port.mac_address,
    addresses: port.fixed_ips.map(({ ip_address }) => ip_address),
    securityGroups: port.security_groups.flatMap((id) => groupNames.get(id) ?? []),
    portSecurity: port.port_security_enabled === false ? false : undefined,
    allowedAddresses: port.allowed_address_pairs?.map(({ ip_address, mac_address }) => ({
      address: ip_address,
      mac: mac_address,
    })),
    floatingIps: floating.filter(({ port_id }) => port_id === port.id).map(floatingIp),
  });

  const networks = [];
  for (const network of own) {
    if (network["provider:network_type"] === "vlan")
      notes.push(
        `the network ${networkName(network.id)} won't be on its VLAN. To keep that, make it a provider network, and remove it from the plan`,
      );
    networks.push({
      name: networkName(network.id),
      shared: network.shared || undefined,
      portSecurity: network.port_security_enabled === false ? false : undefined,
      subnets: (await neutron(api, "subnets", { network_id: network.id })).map((subnet) => ({
        name: subnet.name,
        cidr: subnet.cidr,
        gateway: subnet.gateway_ip ?? undefined,
        dhcp: subnet.enable_dhcp,
        pools: subnet.allocation_pools,
        nameServers: subnet.dns_nameservers,
        routes: subnet.host_routes,
        ipv6AddressMode: subnet.ipv6_address_mode ?? undefined,
        ipv6RaMode: subnet.ipv6_ra_mode ?? undefined,
      })),
    });
  }

  const planned = [];
  for (const { external_gateway_info: gateway, id, routes } of routers) {
    const interfaces = (await neutron(api, "ports", { device_id: id })).filter(({ device_owner }) =>
      ROUTER_INTERFACE.test(device_owner),
    );
    planned.push({
      name: routerNames.get(id),
      gateway: gateway ? networkName(gateway.network_id) : undefined,
      snat: gateway?.enable_snat === false ? false : undefined,
      interfaces: interfaces.flatMap(({ fixed_ips, network_id }) =>
        fixed_ips.map(({ ip_address }) => ({
          network: networkName(network_id),
          address: ip_address,
        })),
      ),
      routes,
    });
  }

  const securityGroups = groups.map(
    ({ description, id, security_group_rules: rules, stateful }) => {
      const kept = rules.filter(
        (rule) =>
          !rule.remote_address_group_id &&
          (!rule.remote_group_id || groupNames.has(rule.remote_group_id)),
      );
      if (kept.length < rules.length)
        notes.push(
          `the security group ${groupNames.get(id)!} loses its rules for address groups and for other projects' groups`,
        );
      return {
        name: groupNames.get(id),
        description: description || undefined,
        stateful: stateful === false ? false : undefined,
        rules: kept.map((rule) => ({
          direction: rule.direction,
          ethertype: rule.ethertype,
          protocol: rule.protocol ?? undefined,
          min: rule.port_range_min ?? undefined,
          max: rule.port_range_max ?? undefined,
          remote: rule.remote_ip_prefix ?? undefined,
          remoteGroup: groupNames.get(rule.remote_group_id ?? ""),
          description: rule.description === "" ? undefined : (rule.description ?? undefined),
        })),
      };
    },
  );

  const spare = ports.filter(({ device_id, device_owner }) => !device_id && !device_owner);
  const moving = [
    ...spare,
    ...ports.filter(({ device_owner }) => device_owner.startsWith("compute:")),
  ];
  for (const { device_owner, fixed_ips } of ports.filter(
    (each) => !moving.includes(each) && !each.device_owner.startsWith("network:"),
  ))
    notes.push(
      `the port of ${device_owner || "a device"} at ${fixed_ips[0]?.ip_address ?? "no address"} doesn't move`,
    );
  for (const each of floating.filter(({ port_forwardings }) => port_forwardings?.length))
    notes.push(`the port forwardings of ${each.floating_ip_address} don't move`);

  return {
    notes,
    part: {
      networks,
      routers: planned,
      securityGroups,
      ports: spare.map((port) => ({ id: port.id, name: port.name, ...portOf(port) })),
      floatingIps: floating
        .filter(({ port_id }) => moving.every(({ id }) => id !== port_id))
        .map((each) => ({ ...floatingIp(each), to: undefined })),
    },
    ofServer(id, macs) {
      const its = ports
        .filter(({ device_id }) => device_id === id)
        .sort((a, b) => macs.indexOf(a.mac_address) - macs.indexOf(b.mac_address));
      const blockers = its.flatMap((port) => [
        ...(port.trunk_details
          ? [
              `${port.mac_address} is a trunk. Fix: delete the trunk, and create it in the new cloud`,
            ]
          : []),
        ...((port["binding:vnic_type"] ?? "normal") === "normal"
          ? []
          : [`${port.mac_address} is a device of its host. Fix: detach the port`]),
        ...(port.security_groups.every((each) => groupNames.has(each))
          ? []
          : [
              `${port.mac_address} has another project's security group. Fix: give it one of its own project`,
            ]),
      ]);
      const foreign = macs.find((mac) => its.every(({ mac_address }) => mac_address !== mac));
      return {
        ports: its.map(portOf),
        blockers: foreign
          ? [...blockers, `${foreign} belongs to another project. Fix: detach the port`]
          : blockers,
      };
    },
  };
}
