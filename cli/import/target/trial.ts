import type { OpenStack } from "../../../components/access/openstack";
import {
  API_SECONDS,
  COMPUTE,
  discard,
  getServer,
  getVolume,
  MARK,
  type Named,
  reaches,
  serversOf,
  VOLUME,
  volumesOf,
  USE_RESERVE,
} from "../api";
import type { Server } from "../plan";
import { isRemote } from "../schema/source";
import { digest } from "../tools";
import { bootProperties, mappingsOf } from "./hardware";
import type { Workplace } from "./servers";
import { refuse } from "./target";
import { findVolume, routeOf } from "./volumes";

/**
 * Only a boot shows whether a host accepts a flavor with a server's properties, such as huge pages or a video model. So an empty server
 * boots before the source is shut down. It uses the quota that the real one will need.
 */

const NAME = `${MARK}-trial`;

/** The hardware that has booted, for each run. */
const proven = new WeakMap<OpenStack, Set<string>>();

/** Also what an interrupted command has left. */
export async function removeTrial(admin: OpenStack, project: string): Promise<void> {
  for (const { id, metadata } of await serversOf(admin, project))
    if (NAME in metadata) await discard(admin, COMPUTE, `/servers/${id}`);
  for (const { id, metadata } of await volumesOf(admin, project))
    if (NAME in metadata) await discard(admin, VOLUME, `/volumes/${id}`);
}

export const isTrial = ({ metadata }: { readonly metadata: object }): boolean => NAME in metadata;

async function boot(place: Workplace, server: Server, flavorRef: string): Promise<void> {
  const { member, target, volumes } = place;
  const metadata = { [NAME]: "true" };
  const { type: volume_type } = await routeOf(target, server.disks[0]!);
  const volume = await member.post<Named>(VOLUME, "/volumes", "volume", {
    volume: { name: NAME, size: 1, volume_type, metadata },
  });
  await reaches("its volume", ["available"], API_SECONDS, () => getVolume(target.admin, volume.id));
  await volumes.describe(volume.id, { bootable: true, properties: bootProperties(server) });
  const { id } = await member.post<Named>(COMPUTE, "/servers", "server", {
    ...USE_RESERVE,
    server: {
      name: NAME,
      flavorRef,
      metadata,
      availability_zone: server.zone,
      config_drive: server.configDrive,
      networks: "none",
      block_device_mapping_v2: mappingsOf(server, [volume.id]),
    },
  });
  await reaches("it", ["ACTIVE"], API_SECONDS, () => getServer(target.admin, id));
}

export async function tryHardware(place: Workplace, server: Server, flavor: string): Promise<void> {
  const { member, target, tenant } = place;
  const { admin, say } = target;
  const { configDrive, disks, name, zone } = server;
  const shape = digest(flavor, zone, configDrive, disks[0]!.type, bootProperties(server));
  const known = proven.getOrInsert(member, new Set());
  await removeTrial(admin, tenant.id);
  // The server of a file is off already, and a copy begins only after a trial.
  const mayRun = disks.some(({ from }) => isRemote(from));
  const there = await volumesOf(admin, tenant.id);
  if (!mayRun || known.has(shape) || disks.some((disk) => findVolume(there, disk))) return;

  say(`${name}: trying its flavor and hardware with an empty server`);
  const failure = await boot(place, server, flavor).then(
    () => undefined,
    (error: unknown) => error as Error,
  );
  await removeTrial(admin, tenant.id);
  if (failure)
    refuse(
      name,
      `an empty server with its hardware has failed: ${failure.message.replace(/\. Fix: .*/s, "")}`,
      "in the plan, give it a flavor of another name, or correct its first disk's properties",
    );
  known.add(shape);
}
