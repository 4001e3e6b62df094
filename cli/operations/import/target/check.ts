import type { OpenStack } from "../../../../components/access/openstack";
import { remember } from "../../../../components/util/once";
import {
  type ApiProject,
  COMPUTE,
  imagesOf,
  neutron,
  type Neutron,
  serversOf,
  VOLUME,
  volumesOf,
} from "../api";
import type { Disk, Image, Plan, Project, Server } from "../plan";
import { floatingIpsOf, isIn, Networks, type PlannedPort, portsOf } from "./addresses";
import { checkGroups } from "./groups";
import { hasImage } from "./images";
import { allFlavors, checkFlavor } from "./projects";
import { findServer, isImported } from "./servers";
import { findProject, marked, refuse, type Target, UNFINISHED } from "./target";
import { findVolume, isCopied, routeOf } from "./volumes";

/** Finds what would stop an import halfway, before any server is shut down. */

/** What is left to do in a project. */
export interface Work {
  readonly plan: Project;
  readonly isNew: boolean;
  readonly servers: readonly Server[];
  /** Those of them that Nova doesn't have yet. */
  readonly toCopy: readonly Server[];
  readonly volumes: readonly Disk[];
  readonly images: readonly Image[];
}

type Usage = Partial<Record<string, { readonly limit: number; readonly in_use: number }>>;

async function checkQuota(
  admin: OpenStack,
  plan: Project,
  found: ApiProject | undefined,
  kind: "compute" | "volume",
  needs: Record<string, number>,
): Promise<void> {
  const type = kind === "compute" ? COMPUTE : VOLUME;
  const takesPlan = !found || found.tags.includes(UNFINISHED);
  const defaults = await admin.get<Record<string, number>>(
    type,
    `/os-quota-sets/${admin.projectId}/defaults`,
    "quota_set",
  );
  const usage = takesPlan
    ? {}
    : await admin.get<Usage>(
        type,
        `/os-quota-sets/${found.id}${kind === "compute" ? "/detail" : "?usage=true"}`,
        "quota_set",
      );
  for (const [key, needed] of Object.entries(needs)) {
    const { in_use: used, limit } = usage[key] ?? {
      in_use: 0,
      limit: plan.quotas?.[kind][key] ?? defaults[key] ?? -1,
    };
    const fix = takesPlan
      ? `set quotas.${kind}.${key} in the plan`
      : `openstack quota set --${key.replaceAll("_", "-")} ${used + needed} ${found.id}`;
    if (limit >= 0 && needed > 0 && used + needed > limit)
      refuse(
        plan.name,
        `the import needs ${needed} of its quota ${key}, and ${Math.max(0, limit - used)} are free`,
        fix,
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
    const found = own ? networks.own(id, network) : networks.usable(id, network);
    const planned =
      own ??
      (found
        ? undefined
        : whole.projects
            .flatMap((one) => one.networks)
            .find((one) => one.shared && one.name === network));
    if (!found && !planned)
      refuse(
        name,
        `the project ${plan.name} has no network ${network}`,
        "correct the name in the plan, or add the network to providerNetworks with shared: true",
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
    checkFlavor(flavors, whole, server);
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
  await checkQuota(admin, plan, found, "compute", {
    instances: sizes.length,
    cores: sum(sizes.map(({ cores }) => cores)),
    ram: sum(sizes.map(({ ram }) => ram)),
  });
  const disks = [...work.toCopy.flatMap((each) => each.disks), ...work.volumes];
  for (const disk of new Map(disks.map((each) => [each.type, each])).values())
    await routeOf(target, disk);
  const gigabytes = disks
    .filter((each) => !findVolume(volumes, each))
    .map(({ sizeGiB }) => sizeGiB);
  await checkQuota(admin, plan, found, "volume", {
    volumes: gigabytes.length,
    gigabytes: sum(gigabytes),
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
  return work;
}
