import type { OpenStack } from "../../../../components/access/openstack";
import { remember } from "../../../../components/util/once";
import { COMPUTE, imagesOf, neutron, type Neutron, serversOf, VOLUME, volumesOf } from "../api";
import { checkImageSize } from "../glance";
import type { Disk, Image, Plan, Project, Server } from "../plan";
import { floatingIpsOf, isIn, Networks, type PlannedPort, portsOf } from "./addresses";
import { checkGroups } from "./groups";
import { checkServer } from "./hardware";
import { hasImage } from "./images";
import { allFlavors, checkFlavor } from "./projects";
import { checkQuota, networkNeeds } from "./quotas";
import { checkRoom } from "./room";
import { findServer, isImported } from "./servers";
import { plannedFor, promisedTo } from "./sharing";
import { findProject, marked, refuse, type Target } from "./target";
import { isTrial } from "./trial";
import { findVolume, isCopied, routeOf } from "./volumes";

/** Finds what would stop an import halfway, before any server is shut down. */

/** What is left to do in a project. */
export interface Work {
  readonly plan: Project;
  readonly isNew: boolean;
  /** An interrupted run has left an empty server, which takes the room of a real one. */
  readonly hasTrial: boolean;
  readonly servers: readonly Server[];
  /** Those of them that Nova doesn't have yet. */
  readonly toCopy: readonly Server[];
  readonly volumes: readonly Disk[];
  readonly images: readonly Image[];
}

/** Glance's user_storage_quota, as components/openstack/glance sets it. */
const PROJECT_IMAGES_GIB = 1000;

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

async function checkAddresses(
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

/** @param part The project with only what was chosen. */
async function checkProject(
  target: Target,
  whole: Plan,
  plan: Project,
  part: Project,
): Promise<Work> {
  const { admin } = target;
  const found = await findProject(admin, plan);
  const id = found?.id;
  const [servers, volumes, images] = id
    ? [await serversOf(admin, id), await volumesOf(admin, id), await imagesOf(admin, id)]
    : [[], [], []];
  const left = part.servers.filter((each) => !isImported(findServer(servers, each)));
  const work = {
    plan,
    isNew: !found,
    hasTrial: servers.some(isTrial),
    servers: left,
    toCopy: left.filter((each) => (findServer(servers, each)?.status ?? "ERROR") === "ERROR"),
    volumes: part.volumes.filter((each) => !isCopied(findVolume(volumes, each))),
    images: part.images.filter((each) => !hasImage(images, each)),
  };

  const flavors = await allFlavors(admin);
  const zones = await admin.get<{ zoneName: string }[]>(
    COMPUTE,
    "/os-availability-zone",
    "availabilityZoneInfo",
  );
  for (const server of left) {
    checkServer(server, checkFlavor(flavors, whole, server).specs);
    if (server.zone && zones.every(({ zoneName }) => zoneName !== server.zone))
      refuse(
        server.name,
        `there is no zone ${server.zone}`,
        `choose from ${zones.map(({ zoneName }) => zoneName).join(", ")}`,
      );
  }
  const sizes = left
    .filter((each) => !findServer(servers, each))
    .map((each) => checkFlavor(flavors, whole, each));
  const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
  // The run removes what an interrupted trial has left.
  const trials = servers.filter(isTrial).map(({ flavor }) => flavor);
  await checkQuota(admin, plan, found, "compute", {
    instances: sizes.length - trials.length,
    cores: sum(sizes.map(({ cores }) => cores)) - sum(trials.map(({ vcpus }) => vcpus)),
    ram: sum(sizes.map(({ ram }) => ram)) - sum(trials.map(({ ram }) => ram)),
    // With the import's two marks.
    metadata_items: Math.max(
      0,
      ...work.toCopy.map(({ metadata }) => Object.keys(metadata).length + 2),
    ),
  });
  const disks = [...work.toCopy.flatMap((each) => each.disks), ...work.volumes];
  for (const same of Map.groupBy(disks, ({ type }) => type).values())
    if (!(await routeOf(target, same[0]!)).ceph)
      // The server of a file is off already.
      for (const disk of same.filter(({ from }) => !("file" in from || "blank" in from)))
        checkImageSize(disk, PROJECT_IMAGES_GIB, "this cloud's user_storage_quota of Glance");
  const gigabytes = disks
    .filter((each) => !findVolume(volumes, each))
    .map(({ sizeGiB }) => sizeGiB);
  await checkQuota(admin, plan, found, "volume", {
    volumes: gigabytes.length - volumes.filter(isTrial).length,
    gigabytes: sum(gigabytes) - volumes.filter(isTrial).length,
    per_volume_gigabytes: gigabytes.reduce((a, b) => Math.max(a, b), 0),
  });

  const ports = portsOf(plan, left);
  await checkGroups(
    admin,
    plan,
    id,
    ports.flatMap(({ securityGroups }) => securityGroups),
  );
  await checkAddresses(admin, whole, plan, id, ports);
  await checkQuota(admin, plan, found, "network", await networkNeeds(admin, plan, id, ports));
  return work;
}

/** @param part The plan with only what was chosen. */
export async function checkTarget(target: Target, whole: Plan, part: Plan): Promise<Work[]> {
  if (![COMPUTE, VOLUME].every((type) => target.admin.offers(type)))
    throw new Error(
      "an import needs a cloud with servers and volumes. Fix: add compute hosts, and Ceph or volumeBackends",
    );
  const work: Work[] = [];
  for (const [i, plan] of whole.projects.entries())
    work.push(await checkProject(target, whole, plan, part.projects[i]!));
  if (work.some(({ hasTrial }) => hasTrial)) return work;
  const flavors = await allFlavors(target.admin);
  await checkRoom(
    target.admin,
    work
      .flatMap(({ toCopy }) => toCopy)
      .map((server) => ({ server, size: checkFlavor(flavors, whole, server) })),
  );
  return work;
}
