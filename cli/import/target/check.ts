import { COMPUTE, imagesOf, serversOf, VOLUME, volumesOf } from "../api";
import { checkImageSize } from "../glance";
import type { Disk, Image, Plan, Project, Server } from "../plan";
import { isRemote } from "../schema/source";
import { portsOf } from "./addresses";
import { checkAddresses } from "./check-addresses";
import { checkGroups } from "./groups";
import { checkServer } from "./hardware";
import { hasImage } from "./images";
import { allFlavors, checkFlavor } from "./projects";
import { checkQuota, networkNeeds } from "./quotas";
import { checkRoom } from "./room";
import { findServer, isImported } from "./servers";
import { findProject, refuse, type Target } from "./target";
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
      for (const disk of same.filter(({ from }) => isRemote(from)))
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
