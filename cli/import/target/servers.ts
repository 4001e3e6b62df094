import type { OpenStack } from "../../../components/access/openstack";
import {
  API_SECONDS,
  type ApiServer,
  COMPUTE,
  discard,
  getServer,
  MARK,
  type Named,
  reaches,
  serversOf,
  volumesOf,
  USE_RESERVE,
} from "../api";
import type { Server } from "../plan";
import { lastPowerCut, stopServer } from "../power";
import { report } from "../proof";
import type { Source } from "../source";
import { transfer } from "../transfer";
import { portsOfServer } from "./addresses";
import { awaitRest, watchBoot } from "./boot";
import { bootProperties, mappingsOf, shutdownSecondsOf } from "./hardware";
import { bindFloatingIps, portIds } from "./networks";
import { refuse, type Target, type Tenant, UNFINISHED } from "./target";
import { tryHardware } from "./trial";
import { userDataOf } from "./user-data";
import { verifyBoot, verifyRecords } from "./verify";
import { findVolume, proofOf, type Volumes } from "./volumes";

export const findServer = (there: readonly ApiServer[], { id }: Server): ApiServer | undefined =>
  there.find(({ metadata }) => metadata[MARK] === id);

export const isImported = (found: ApiServer | undefined): boolean =>
  found !== undefined && !(UNFINISHED in found.metadata);

export interface Workplace {
  readonly target: Target;
  readonly source: Source;
  readonly tenant: Tenant;
  /** The administrator in the tenant's project. */
  readonly member: OpenStack;
  readonly volumes: Volumes;
}

async function copy({ source, volumes }: Workplace, server: Server): Promise<string[]> {
  const ids = await transfer(source, volumes, server.disks, server);
  await volumes.describe(ids[0]!, { bootable: true, properties: bootProperties(server) });
  return ids;
}

/** A server keeps its key when the key pair is gone. */
const keyName = ({ id }: Server): string => `imported-${id.replaceAll(".", "-")}`;

/** Before the source is shut down, because Nova may refuse the key. */
async function createKeyPair({ member }: Workplace, server: Server): Promise<void> {
  if (!server.publicKey) return;
  await member.remove(COMPUTE, `/os-keypairs/${keyName(server)}`);
  await member.ask("POST", COMPUTE, "/os-keypairs", {
    keypair: { name: keyName(server), type: "ssh", public_key: server.publicKey },
  });
}

/** From this microversion on, a host name may have dots. */
const ANY_HOSTNAME = "2.94";

async function create(
  place: Workplace,
  server: Server,
  flavorRef: string,
  volumes: readonly string[],
): Promise<string> {
  const { member, target, tenant } = place;
  const { configDrive, description, hostname, id, metadata, name, publicKey, tags, zone } = server;
  const ports = await portIds(target.admin, tenant, portsOfServer(server));
  target.say(`${name}: booting`);
  const body = {
    name,
    hostname,
    flavorRef,
    user_data: userDataOf(server),
    description,
    tags,
    availability_zone: zone,
    config_drive: configDrive,
    key_name: publicKey && keyName(server),
    metadata: { ...metadata, [MARK]: id, [UNFINISHED]: "true" },
    networks: ports.length > 0 ? ports.map((port) => ({ port })) : "none",
    block_device_mapping_v2: mappingsOf(server, volumes),
  };
  const answer = await member.ask(
    "POST",
    COMPUTE,
    "/servers",
    { server: body, ...USE_RESERVE },
    ANY_HOSTNAME,
  );
  return (answer.server as Named).id;
}

/** Nova can't create a server that is off. @returns what may have gone wrong. */
async function stopAfterBoot(
  { admin, say }: Target,
  server: Server,
  id: string,
): Promise<string[]> {
  say(`${server.name}: shutting down after its first boot`);
  const hasRested = await awaitRest(admin, server, id);
  await stopServer(admin, { id, name: server.name }, API_SECONDS + shutdownSecondsOf(server));
  return hasRested ? [] : ["that its first boot had ended, because its disks were still busy"];
}

async function finish(
  { member, source, target, tenant }: Workplace,
  server: Server,
  id: string,
): Promise<void> {
  const { admin, say } = target;
  const [path, look] = [`/servers/${id}`, () => getServer(admin, id)];
  const found = await reaches(server.name, ["ACTIVE", "SHUTOFF"], API_SECONDS, look);
  source.forget(server, ...server.disks);
  const isOn = found.status === "ACTIVE";
  if (server.running && !isOn)
    refuse(
      server.name,
      "expected the new server ACTIVE, got SHUTOFF",
      `openstack server start ${id}, or set running: false in the plan. Then run the command again`,
    );
  const result = { admin, tenant, server, found };
  const macs = await verifyRecords(result);
  // Its outage ends here.
  await bindFloatingIps(admin, tenant, portsOfServer(server));
  if (isOn) say(`${server.name}: waiting for its system to start`);
  const boot = isOn ? await watchBoot(admin, server, id) : undefined;
  const { checked, unchecked } = verifyBoot(result, macs, boot);
  if (!server.running) {
    if (isOn) unchecked.unshift(...(await stopAfterBoot(target, server, id)));
    if (await lastPowerCut(admin, id, shutdownSecondsOf(server)))
      unchecked.unshift("its file systems: it ignored the power button, and Nova cut its power");
  }
  const volumes = await volumesOf(admin, tenant.id);
  for (const disk of server.disks.filter(({ deleteWithServer }) => deleteWithServer)) {
    const volumeId = findVolume(volumes, disk)!.id;
    await admin.ask("PUT", COMPUTE, `${path}/os-volume_attachments/${volumeId}`, {
      volumeAttachment: { volumeId, delete_on_termination: true },
    });
  }
  if (server.publicKey) await member.remove(COMPUTE, `/os-keypairs/${keyName(server)}`);
  await admin.remove(COMPUTE, `${path}/metadata/${UNFINISHED}`);
  const addresses = server.ports.flatMap((port) => [
    ...port.addresses,
    ...port.floatingIps.map(({ address }) => address),
  ]);
  say(
    `${server.name}: imported as ${id}${addresses.length > 0 ? `, at ${addresses.join(", ")}` : ""}`,
  );
  report(say, server.name, { checked, unchecked });
  for (const disk of server.disks) report(say, disk.name, proofOf(findVolume(volumes, disk)!));
}

/** Shuts it down, copies it and boots it, or goes on with that. */
export async function importServer(
  place: Workplace,
  server: Server,
  flavor: string,
): Promise<void> {
  const { admin } = place.target;
  const found = findServer(await serversOf(admin, place.tenant.id), server);
  const hasFailed = found?.status === "ERROR";
  if (hasFailed) await discard(admin, COMPUTE, `/servers/${found.id}`);
  let id = hasFailed ? undefined : found?.id;
  if (!id) {
    await tryHardware(place, server, flavor);
    await createKeyPair(place, server);
    id = await create(place, server, flavor, await copy(place, server));
  }
  await finish(place, server, id);
}
