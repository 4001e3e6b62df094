import type { OpenStack } from "../../../../components/access/openstack";
import {
  type ApiVolume,
  attachmentsOf,
  discard,
  getImage,
  getServer,
  getVolume,
  ifThere,
  IMAGE,
  MARK,
  rootAttachment,
  VOLUME,
  volumesOf,
} from "../../api";
import { checkImageSize, IMAGE_SIZE_CAP_GIB } from "../../glance";
import type { Disk, Image, Server } from "../../plan";
import { GIB, type Say, secondsFor } from "../../tools";
import { cloneOf, placeOf, prefixOf } from "./copies";
import { rootGiB } from "./disks";
import { checkClean } from "./shutdown";

/** Finds what the old cloud would refuse after a shutdown. */

export interface OldCloud {
  readonly api: OpenStack;
  readonly cloud: string;
  readonly say: Say;
  /** Whether its data comes through Glance. */
  readonly isOffered: (disk: Disk) => Promise<boolean>;
}

const PLAN_AGAIN = "write the plan again";

function expect<T extends { readonly status: string }>(
  { cloud }: OldCloud,
  name: string,
  found: T | undefined,
  ...states: readonly string[]
): T {
  if (found && states.includes(found.status)) return found;
  throw new Error(
    `expected ${name} ${states.join(" or ")} in ${cloud}, got ${found?.status ?? "none"}. Fix: correct that, or ${PLAN_AGAIN}`,
  );
}

function checkSize({ name, sizeGiB }: Disk, real: number | undefined): void {
  if (real !== undefined && real > sizeGiB)
    throw new Error(
      `${name}: expected at most ${sizeGiB} GiB, got ${real}. Fix: set its sizeGiB to ${real}`,
    );
}

async function checkVolume(old: OldCloud, disk: Disk, server?: string): Promise<ApiVolume> {
  const found = await ifThere(getVolume(old.api, placeOf(disk).id));
  const isOwn =
    server !== undefined && found?.attachments.every(({ server_id }) => server_id === server);
  const volume = expect(old, disk.name, found, "available", ...(isOwn ? ["in-use"] : []));
  checkSize(disk, volume.size);
  return volume;
}

async function checkServer(old: OldCloud, server: Server): Promise<void> {
  const { api, cloud, say } = old;
  const { disks, id, name } = server;
  const found = expect(old, name, await ifThere(getServer(api, id)), "ACTIVE", "SHUTOFF");
  if (["DOWN", "UNKNOWN"].includes(found.host_status ?? ""))
    throw new Error(`${name}: its host in ${cloud} is down. Fix: start nova-compute there`);
  if (found.status === "SHUTOFF") await checkClean(api, server);

  const attachments = await attachmentsOf(api, id);
  const root = rootAttachment(found, attachments);
  const planned = disks.map((disk) => placeOf(disk).id);
  if (root && planned.includes(id))
    throw new Error(
      `${name}: expected a root disk of Nova's, got the volume ${root.volumeId}. Fix: ${PLAN_AGAIN}`,
    );
  const own = disks[planned.indexOf(id)];
  if (own && found.image)
    checkSize(own, rootGiB(found, await ifThere(getImage(api, found.image.id))));
  for (const { volumeId } of attachments.filter((each) => !planned.includes(each.volumeId)))
    say(
      `warning: ${name} has the volume ${volumeId}, which the plan lacks. Fix: to move it, ${PLAN_AGAIN}`,
    );
}

/** Glance tells its quotas from Yoga on, and its largest image never. */
async function checkGlance({ api, cloud }: OldCloud, disks: readonly Disk[]): Promise<void> {
  const usage = await ifThere(
    api.get<Partial<Record<string, Record<"limit" | "usage", number>>>>(
      IMAGE,
      "/v2/info/usage",
      "usage",
    ),
  );
  const { limit = -1, usage: used = 0 } = usage?.image_size_total ?? {};
  // It refuses an upload only to a project that is over its limit already.
  if (limit >= 0 && used > limit)
    throw new Error(
      `the administrator's project in ${cloud} is over Glance's limit image_size_total. Fix: raise that limit, or delete images`,
    );
  for (const disk of disks)
    checkImageSize(disk, IMAGE_SIZE_CAP_GIB, `Glance's image_size_cap in ${cloud}`);
}

type Usage = Partial<Record<string, Record<"in_use" | "limit", number>>>;

/** One clone exists at a time. The next copy removes those of an interrupted command. */
async function checkQuota({ api, cloud }: OldCloud, volumes: readonly ApiVolume[]): Promise<void> {
  const path = `/os-quota-sets/${api.projectId}?usage=true`;
  const usage = await api.get<Usage>(VOLUME, path, "quota_set");
  const left = (await volumesOf(api, api.projectId)).filter(({ name }) => name?.startsWith(MARK));
  const leftGiB = left.reduce((sum, { size }) => sum + size, 0);
  for (const { id, size, volume_type: type } of volumes)
    for (const [key, needed, freed] of [
      ["per_volume_gigabytes", size, 0],
      ["gigabytes", size, leftGiB],
      [`gigabytes_${type}`, size, leftGiB],
      ["volumes", 1, left.length],
      [`volumes_${type}`, 1, left.length],
    ] as const) {
      const { in_use: used = 0, limit = -1 } = usage[key] ?? {};
      if (limit >= 0 && Math.max(0, used - freed) + needed > limit)
        throw new Error(
          `the clone of the volume ${id} needs ${needed} of the administrator's quota ${key} in ${cloud}, and ${Math.max(0, limit - used)} are free. Fix: raise that quota of the project ${api.projectId} to ${used + needed}`,
        );
    }
}

/** Some drivers, such as that for NFS, clone no attached volume. */
async function tryClone(
  { api, cloud, say }: OldCloud,
  disk: Disk,
  volume: ApiVolume,
): Promise<void> {
  const name = `${prefixOf(disk)}trial`;
  const tidy = async (): Promise<void> => {
    for (const each of await volumesOf(api, api.projectId))
      if (each.name === name)
        await discard(api, VOLUME, `/volumes/${each.id}`, secondsFor(volume.size * GIB));
  };
  await tidy();
  say(`${disk.name}: trying a clone in ${cloud}`);
  const failure = await cloneOf(api, disk, name).then(
    () => undefined,
    (error: unknown) => error as Error,
  );
  await tidy();
  if (failure)
    throw new Error(
      `${disk.name}: ${cloud} doesn't clone this attached volume of the type ${volume.volume_type}: ${failure.message.replace(/\. Fix: .*/s, "")}. Fix: see Cinder's log. If its driver can't, as that for NFS, retype the volume, or detach it and ${PLAN_AGAIN}`,
      { cause: failure },
    );
}

/** It clones the smallest attached volume of each backend and type, and removes the clone. */
export async function checkOldCloud(
  old: OldCloud,
  servers: readonly Server[],
  others: readonly (Disk | Image)[],
): Promise<void> {
  const offered: Disk[] = [];
  const cloned: { disk: Disk; volume: ApiVolume }[] = [];
  async function checkDisk(disk: Disk, server?: string): Promise<void> {
    if (!("kind" in disk.from)) return;
    const volume = disk.from.kind === "volume" ? await checkVolume(old, disk, server) : undefined;
    if (!(await old.isOffered(disk))) return;
    offered.push(disk);
    if (volume) cloned.push({ disk, volume });
  }
  for (const server of servers) {
    await checkServer(old, server);
    for (const disk of server.disks) await checkDisk(disk, server.id);
  }
  for (const item of others)
    if ("sizeGiB" in item) await checkDisk(item);
    else if ("kind" in item.from)
      expect(old, item.name, await ifThere(getImage(old.api, item.from.id)), "active");

  if (offered.length > 0) await checkGlance(old, offered);
  if (cloned.length === 0) return;
  await checkQuota(
    old,
    cloned.map(({ volume }) => volume),
  );
  const kinds = Map.groupBy(
    cloned
      .filter(({ volume }) => volume.status === "in-use")
      .sort((a, b) => a.volume.size - b.volume.size),
    ({ volume }) => `${volume["os-vol-host-attr:host"]?.split("#")[0] ?? ""} ${volume.volume_type}`,
  );
  for (const [smallest] of kinds.values()) await tryClone(old, smallest!.disk, smallest!.volume);
}
