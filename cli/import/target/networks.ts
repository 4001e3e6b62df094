import type { Json, OpenStack } from "../../../components/access/openstack";
import { MARK, NETWORK, neutron, type Neutron } from "../api";
import type { Project, Server, Subnet } from "../plan";
import {
  family,
  floatingIpsOf,
  isAutomatic,
  isIn,
  isSameAddress,
  Networks,
  type PlannedPort,
  portsOf,
} from "./addresses";
import { ensureGroups } from "./groups";
import { ensureSharing } from "./sharing";
import { marked, type Target, type Tenant } from "./target";

/** Networks, ports and routers. Neutron picks free addresses for DHCP and for gateways, so those come after all planned addresses. */

function create<K extends "floatingips" | "networks" | "ports" | "routers" | "subnets">(
  admin: OpenStack,
  kind: K,
  { id }: Tenant,
  body: Json,
): Promise<Neutron[K]> {
  const key = kind.slice(0, -1);
  return admin.post(NETWORK, `/v2.0/${kind}`, key, { [key]: { project_id: id, ...body } });
}

/** Whether an import has created it, and has more to do there. */
const isUnfinished = ({ description, tags }: Neutron["routers" | "subnets"]): boolean =>
  description === MARK && !tags.includes(MARK);

const subnetBody = (subnet: Subnet): Json => ({
  name: subnet.name,
  description: MARK,
  cidr: subnet.cidr,
  ip_version: family(subnet.cidr),
  gateway_ip: subnet.gateway ?? null,
  // IPv6's modes need it from the start.
  enable_dhcp: subnet.dhcp && family(subnet.cidr) === 6,
  allocation_pools: subnet.pools.length > 0 ? subnet.pools : undefined,
  dns_nameservers: subnet.nameServers,
  host_routes: subnet.routes,
  ipv6_address_mode: subnet.ipv6AddressMode,
  ipv6_ra_mode: subnet.ipv6RaMode,
});

async function ensureNetwork(
  { admin, say }: Target,
  tenant: Tenant,
  networks: Networks,
  plan: Project["networks"][number],
): Promise<void> {
  const { description, dnsDomain, mtu, name, portSecurity, shared = false } = plan;
  const { id, mtu: most = Infinity } =
    networks.own(tenant.id, name) ??
    (await create(admin, "networks", tenant, {
      name,
      description,
      shared,
      dns_domain: dnsDomain,
      port_security_enabled: portSecurity,
    }));
  const there = await neutron(admin, "subnets", { network_id: id });
  // Neutron gives a new network the largest MTU that it can have.
  if (mtu && mtu < most && there.length === 0)
    await admin.ask("PUT", NETWORK, `/v2.0/networks/${id}`, { network: { mtu } });
  if (mtu && mtu > most)
    say(
      `warning: the network ${name} has an MTU of ${most} instead of ${mtu}. Fix: lower it in the servers that don't get it by DHCP`,
    );
  for (const subnet of plan.subnets.filter(({ cidr }) => there.every((each) => each.cidr !== cidr)))
    await create(admin, "subnets", tenant, { network_id: id, ...subnetBody(subnet) });
}

async function startDhcp(
  admin: OpenStack,
  network_id: string,
  planned: readonly Subnet[],
): Promise<void> {
  for (const { cidr, enable_dhcp, id } of (await neutron(admin, "subnets", { network_id })).filter(
    isUnfinished,
  )) {
    if (!enable_dhcp && planned.some((each) => each.cidr === cidr && each.dhcp))
      await admin.ask("PUT", NETWORK, `/v2.0/subnets/${id}`, { subnet: { enable_dhcp: true } });
    await admin.ask("PUT", NETWORK, `/v2.0/subnets/${id}/tags/${MARK}`);
  }
}

async function ensurePorts(
  admin: OpenStack,
  tenant: Tenant,
  networks: Networks,
  ports: readonly PlannedPort[],
): Promise<void> {
  const groups = await ensureGroups(admin, tenant);
  const there = await neutron(admin, "ports", { project_id: tenant.id });
  for (const port of ports) {
    const found = there.find(({ description }) => description === marked(port.id));
    if (found?.device_id) continue;
    const network_id = networks.usable(tenant.id, port.network)!.id;
    const subnets = await neutron(admin, "subnets", { network_id });
    const automatic = subnets.filter(isAutomatic);
    const addresses = port.addresses.filter(
      (address) => !automatic.some(({ cidr }) => isIn(cidr, address)),
    );
    if (found) {
      const hasAddresses = addresses.every((address) =>
        found.fixed_ips.some(({ ip_address }) => isSameAddress(ip_address, address)),
      );
      if (
        found.network_id === network_id &&
        found.mac_address === (port.mac ?? found.mac_address) &&
        found.admin_state_up === port.enabled &&
        hasAddresses
      )
        continue;
      // The plan was corrected since.
      await admin.remove(NETWORK, `/v2.0/ports/${found.id}`);
    }
    await create(admin, "ports", tenant, {
      network_id,
      name: port.name,
      description: marked(port.id),
      mac_address: port.mac,
      admin_state_up: port.enabled,
      extra_dhcp_opts: port.dhcpOptions.map(({ ipVersion, name, value }) => ({
        opt_name: name,
        opt_value: value,
        ip_version: ipVersion,
      })),
      // Nova takes a port without an address only if it was created with an empty list.
      fixed_ips:
        port.addresses.length > 0 || subnets.length === 0
          ? addresses.map((ip_address) => ({ ip_address }))
          : undefined,
      port_security_enabled: port.portSecurity,
      security_groups: port.portSecurity ? port.securityGroups.map((name) => groups.get(name)) : [],
      allowed_address_pairs: port.allowedAddresses.map(({ address, mac }) => ({
        ip_address: address,
        mac_address: mac,
      })),
    });
  }
}

async function ensureRouter(
  admin: OpenStack,
  tenant: Tenant,
  networks: Networks,
  plan: Project["routers"][number],
): Promise<void> {
  const { enabled, gateway, interfaces, name, routes, snat } = plan;
  const external_gateway_info = gateway && {
    network_id: networks.external(gateway).id,
    enable_snat: snat,
  };
  const [found] = await neutron(admin, "routers", { project_id: tenant.id, name });
  const router =
    found ??
    (await create(admin, "routers", tenant, {
      name,
      description: MARK,
      admin_state_up: enabled,
      external_gateway_info,
    }));
  const path = `/v2.0/routers/${router.id}`;
  for (const { address, network } of interfaces) {
    const network_id = networks.usable(tenant.id, network)!.id;
    const port = (await neutron(admin, "ports", { network_id })).find(({ fixed_ips }) =>
      fixed_ips.some(({ ip_address }) => ip_address === address),
    );
    if (port?.device_id === router.id) continue;
    const subnet = (await neutron(admin, "subnets", { network_id })).find(
      ({ gateway_ip }) => gateway_ip === address,
    );
    const body = {
      network_id,
      description: marked(router.id),
      fixed_ips: [{ ip_address: address }],
      port_security_enabled: false,
    };
    const link = subnet
      ? { subnet_id: subnet.id }
      : { port_id: (port ?? (await create(admin, "ports", tenant, body))).id };
    await admin.ask("PUT", NETWORK, `${path}/add_router_interface`, link);
  }
  if (!isUnfinished(router)) return;
  if (routes.length > 0) await admin.ask("PUT", NETWORK, path, { router: { routes } });
  await admin.ask("PUT", NETWORK, `${path}/tags/${MARK}`);
}

export async function ensureNetworking(
  target: Target,
  tenants: readonly Tenant[],
  chosen: readonly Server[],
): Promise<void> {
  const { admin } = target;
  const before = await Networks.of(admin);
  for (const tenant of tenants)
    for (const each of tenant.plan.networks) await ensureNetwork(target, tenant, before, each);
  const created = await Networks.of(admin);
  for (const tenant of tenants) await ensureSharing(target, created, tenant);
  const networks = await Networks.of(admin);
  for (const tenant of tenants) {
    const ports = portsOf(tenant.plan, chosen);
    await ensurePorts(admin, tenant, networks, ports);
    const there = await neutron(admin, "floatingips", { project_id: tenant.id });
    for (const { address, network } of floatingIpsOf(tenant.plan, ports).filter((each) =>
      there.every(({ floating_ip_address }) => floating_ip_address !== each.address),
    ))
      await create(admin, "floatingips", tenant, {
        floating_network_id: networks.external(network).id,
        floating_ip_address: address,
      });
  }
  for (const tenant of tenants)
    for (const each of tenant.plan.routers) await ensureRouter(admin, tenant, networks, each);
  for (const { id, plan } of tenants)
    for (const { name, subnets } of plan.networks)
      await startDhcp(admin, networks.own(id, name)!.id, subnets);
}

/** The ids of these ports. */
export async function portIds(
  admin: OpenStack,
  { id: project_id }: Tenant,
  ports: readonly PlannedPort[],
): Promise<string[]> {
  const there = await neutron(admin, "ports", { project_id });
  return ports.map(({ id }) => there.find(({ description }) => description === marked(id))!.id);
}

/** From now on, the cloud answers at their floating IPs. */
export async function bindFloatingIps(
  admin: OpenStack,
  tenant: Tenant,
  ports: readonly PlannedPort[],
): Promise<void> {
  const [ids, there] = [
    await portIds(admin, tenant, ports),
    await neutron(admin, "floatingips", { project_id: tenant.id }),
  ];
  for (const [i, { floatingIps }] of ports.entries())
    for (const { address, to } of floatingIps) {
      const { id, port_id } = there.find(
        ({ floating_ip_address }) => floating_ip_address === address,
      )!;
      if (!port_id)
        await admin.ask("PUT", NETWORK, `/v2.0/floatingips/${id}`, {
          floatingip: { port_id: ids[i], fixed_ip_address: to },
        });
    }
}
