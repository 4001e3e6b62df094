import type { OpenStack } from "../../../components/access/openstack";
import { remember } from "../../../components/util/once";
import { neutron, type Neutron } from "../api";
import type { Plan, Project } from "../plan";
import { floatingIpsOf, isIn, Networks, type PlannedPort } from "./addresses";
import { plannedFor, promisedTo } from "./sharing";
import { marked, refuse } from "./target";

/** Whether a project may use its planned networks, and whether its addresses are free there. */

/** Neutron binds a floating IP only through a router, and that comes after the boot. */
async function checkRouter(
  admin: OpenStack,
  whole: Plan,
  networks: Networks,
  port: PlannedPort,
  network_id: string | undefined,
): Promise<void> {
  for (const { address, network, to } of port.floatingIps) {
    if (to && !port.addresses.includes(to))
      refuse(
        port.name,
        `its floating IP ${address} leads to ${to}, which it lacks`,
        "correct to in the plan",
      );
    const { id } = networks.external(network);
    const isPlanned = whole.projects
      .flatMap(({ routers }) => routers)
      .some(
        ({ gateway, interfaces }) =>
          [id, network].includes(gateway ?? "") &&
          interfaces.some((each) => each.network === port.network),
      );
    if (isPlanned) continue;
    const devices = (network_id ? await neutron(admin, "ports", { network_id }) : []).map(
      ({ device_id }) => device_id,
    );
    const routers = await neutron(admin, "routers");
    if (
      !routers.some(
        (each) => devices.includes(each.id) && each.external_gateway_info?.network_id === id,
      )
    )
      refuse(
        port.name,
        `its floating IP ${address} needs a router from ${port.network} to ${network}`,
        "add one to routers in the plan, or remove the floating IP",
      );
  }
}

export async function checkAddresses(
  admin: OpenStack,
  whole: Plan,
  plan: Project,
  id: string | undefined,
  ports: readonly PlannedPort[],
): Promise<void> {
  const networks = await Networks.of(admin);
  const claimed = new Set<string>();
  const links = plan.routers.flatMap(({ interfaces, name }) =>
    interfaces.map(({ address, network }) => ({ name, network, addresses: [address] })),
  );
  const cache = new Map<string, Promise<[Neutron["subnets"][], Neutron["ports"][]]>>();
  const contents = (network_id: string) =>
    remember(cache, network_id, () =>
      Promise.all([
        neutron(admin, "subnets", { network_id }),
        neutron(admin, "ports", { network_id }),
      ]),
    );

  for (const each of [...ports, ...links]) {
    const { addresses, name, network } = each;
    const own = plan.networks.find((one) => one.name === network);
    const found = own
      ? networks.own(id, network)
      : (networks.usable(id, network) ?? (await promisedTo(admin, networks, plan, id, network)));
    const planned = own ?? (found ? undefined : plannedFor(whole, plan, network));
    const owner = plan.sharedNetworks.find((one) => one.network === network)?.project;
    if (!found && !planned)
      refuse(
        name,
        `the project ${plan.name} has no network ${network}`,
        owner
          ? `import the project ${owner} first, or create the network in that project`
          : "correct the name in the plan, import the project that shares it first, or add it to providerNetworks with shared: true",
      );
    const [subnets, there] = found ? await contents(found.id) : [[], []];
    const ranges = [...subnets, ...(planned?.subnets ?? [])].map(({ cidr }) => cidr);
    const outside = addresses.find((address) => !ranges.some((cidr) => isIn(cidr, address)));
    if (outside)
      refuse(
        name,
        `expected an address in ${[...new Set(ranges)].join(" or ") || "a subnet"} of ${network}, got ${outside}`,
        "correct or remove it in the plan",
      );
    if (!("id" in each)) continue;
    const others = there.filter(({ description }) => description !== marked(each.id));
    const taken = others.flatMap(({ fixed_ips, mac_address }) => [
      mac_address,
      ...fixed_ips.map(({ ip_address }) => ip_address),
    ]);
    for (const address of [...addresses, ...(each.mac ? [each.mac] : [])]) {
      if (taken.includes(address) || claimed.has(`${network} ${address}`))
        refuse(
          name,
          `another port on ${network} has ${address}`,
          "delete that port, or change the address in the plan",
        );
      claimed.add(`${network} ${address}`);
    }
  }

  for (const { gateway } of plan.routers) if (gateway) networks.external(gateway);
  const own = id ? await neutron(admin, "floatingips", { project_id: id }) : [];
  for (const { address, network } of floatingIpsOf(plan, ports).filter((each) =>
    own.every(({ floating_ip_address }) => floating_ip_address !== each.address),
  )) {
    const [subnets, there] = await contents(networks.external(network).id);
    const isFree = there.every(({ fixed_ips }) =>
      fixed_ips.every(({ ip_address }) => ip_address !== address),
    );
    if (!isFree || !subnets.some(({ cidr }) => isIn(cidr, address)))
      refuse(
        plan.name,
        `the floating IP ${address} is ${isFree ? "outside of" : "taken in"} ${network}`,
        "change or remove it in the plan",
      );
  }
  for (const port of ports)
    await checkRouter(admin, whole, networks, port, networks.usable(id, port.network)?.id);
}
