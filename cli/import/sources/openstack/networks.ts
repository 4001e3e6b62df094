import { type ApiServer, neutron, type Neutron, type Reader } from "../../api";
import type { Draft, FloatingIp, Port, Project } from "../../plan";
import { type Notes, type Verdict, verdicts } from "./account";
import { FLOATING_IP, GATEWAY, GROUP, NETWORK, PORT, ROUTER, RULE, SUBNET } from "./fields";
import { namesOf, type Sharing } from "./sharing";

/** What a project has in Neutron. */

export interface Networking {
  readonly part: Draft<Project>;
  /** @param macs In the order of the server's interfaces. */
  readonly ofServer: (
    server: ApiServer,
    macs: readonly string[],
  ) => { ports: Draft<Port>[]; blockers: string[] };
}

const ROUTER_INTERFACE = /^network:(router_interface|ha_router_replicated_interface)/;

export async function networkingOf(
  api: Reader,
  project_id: string,
  sharing: Sharing,
  notes: Notes,
): Promise<Networking> {
  const list = <K extends keyof Neutron>(kind: K): Promise<Neutron[K][]> =>
    neutron(api, kind, { project_id });
  const [ports, routers, floating, groups] = [
    await list("ports"),
    await list("routers"),
    await list("floatingips"),
    await list("security-groups"),
  ];
  const own = sharing.ownedBy(project_id);
  const [groupNames, routerNames] = [namesOf(groups), namesOf(routers)];
  const networkName = (id: string): string => sharing.nameOf(id);

  function portVerdicts(port: Neutron["ports"]): Verdict[] {
    const name = networkName(port.network_id);
    const found = verdicts(PORT, port);
    if (!port.security_groups.every((each) => groupNames.has(each)))
      found.push({
        blocker: "it has another project's security group. Fix: give it one of its own project",
      });
    if (own.some(({ id }) => id !== port.network_id && networkName(id) === name))
      found.push({
        blocker: `its network ${name} has the name of one of the project's own. Fix: rename one`,
      });
    return found;
  }
  const floatingIp = (each: Neutron["floatingips"]): Draft<FloatingIp> => ({
    network: networkName(each.floating_network_id),
    address: each.floating_ip_address,
    to: each.fixed_ip_address ?? undefined,
  });
  const portOf = (port: Neutron["ports"]): Draft<Port> => ({
    network: networkName(port.network_id),
    mac: port.mac_address,
    addresses: port.fixed_ips.map(({ ip_address }) => ip_address),
    enabled: port.admin_state_up ? undefined : false,
    dhcpOptions: port.extra_dhcp_opts?.map(({ ip_version, opt_name, opt_value }) => ({
      name: opt_name,
      value: opt_value,
      ipVersion: ip_version,
    })),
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
    const name = networkName(network.id);
    const subnets = await neutron(api, "subnets", { network_id: network.id });
    notes.addAll(`network ${name}`, verdicts(NETWORK, network));
    for (const each of subnets) notes.addAll(`subnet ${each.cidr}`, verdicts(SUBNET, each));
    if (network["provider:network_type"] === "vlan")
      notes.add(
        `network ${name}`,
        "it won't be on its VLAN. To keep that, make it a provider network, and remove it from the plan",
      );
    networks.push({
      name,
      description: network.description || undefined,
      ...sharing.usersOf(network),
      mtu: network.mtu,
      dnsDomain: network.dns_domain === "" ? undefined : network.dns_domain,
      portSecurity: network.port_security_enabled === false ? false : undefined,
      subnets: subnets.map((subnet) => ({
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
  for (const router of routers) {
    const { admin_state_up, external_gateway_info: gateway, id, routes } = router;
    notes.addAll(`router ${routerNames.get(id)!}`, [
      ...verdicts(ROUTER, router),
      ...verdicts(GATEWAY, gateway ?? {}),
    ]);
    const interfaces = (await neutron(api, "ports", { device_id: id })).filter(({ device_owner }) =>
      ROUTER_INTERFACE.test(device_owner),
    );
    planned.push({
      name: routerNames.get(id),
      enabled: admin_state_up ? undefined : false,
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

  const securityGroups = groups.map((group) => {
    const { description, id, security_group_rules: rules, stateful } = group;
    const subject = `security group ${groupNames.get(id)!}`;
    const ownRules = rules.filter(({ remote_group_id: other }) => !other || groupNames.has(other));
    const kept = ownRules.filter((rule) => !rule.remote_address_group_id);
    notes.addAll(subject, [
      ...verdicts(GROUP, group),
      ...rules.flatMap((rule) => verdicts(RULE, rule)),
    ]);
    if (ownRules.length < rules.length)
      notes.add(subject, "the import leaves out its rules for other projects' groups");
    if (sharing.targets(id).length > 0) notes.add(subject, "other projects can't use it any more");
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
  });

  const spare = ports.filter(({ device_id, device_owner }) => !device_id && !device_owner);
  const moving = [
    ...spare,
    ...ports.filter(({ device_owner }) => device_owner.startsWith("compute:")),
  ];
  for (const { device_owner, fixed_ips } of ports.filter(
    (each) => !moving.includes(each) && !each.device_owner.startsWith("network:"),
  ))
    notes.add(
      `port of ${device_owner || "a device"} at ${fixed_ips[0]?.ip_address ?? "no address"}`,
      "it doesn't move",
    );
  for (const port of spare)
    notes.addAll(`port ${port.name || port.mac_address}`, portVerdicts(port));
  for (const each of floating)
    notes.addAll(`floating IP ${each.floating_ip_address}`, verdicts(FLOATING_IP, each));

  return {
    part: {
      networks,
      sharedNetworks: sharing.sharedWith(project_id),
      routers: planned,
      securityGroups,
      ports: spare.map((port) => ({ id: port.id, name: port.name, ...portOf(port) })),
      floatingIps: floating
        .filter(({ port_id }) => moving.every(({ id }) => id !== port_id))
        .map((each) => ({ ...floatingIp(each), to: undefined })),
    },
    ofServer({ id, name }, macs) {
      // Nova's addresses lack a port that has none.
      const place = ({ mac_address }: Neutron["ports"]): number =>
        [...macs, mac_address].indexOf(mac_address);
      const its = ports
        .filter(({ device_id }) => device_id === id)
        .sort((a, b) => place(a) - place(b));
      const blockers = its.flatMap((port) =>
        notes
          // Nova writes its server's host name into dns_name.
          .sort(`port ${port.mac_address} of ${name}`, portVerdicts({ ...port, dns_name: "" }))
          .map((blocker) => `its port ${port.mac_address}: ${blocker}`),
      );
      const foreign = macs.find((mac) => its.every(({ mac_address }) => mac_address !== mac));
      return {
        ports: its.map((port) => ({ name: port.name || undefined, ...portOf(port) })),
        blockers: foreign
          ? [...blockers, `${foreign} belongs to another project. Fix: detach the port`]
          : blockers,
      };
    },
  };
}
