import type { OpenStack } from "../../../../components/access/openstack";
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
} from "../api";
import type { Disk, Server } from "../plan";
import type { Source } from "../source";
import { SHUTDOWN_SECONDS } from "../sources/remote";
import { portsOfServer } from "./addresses";
import { bindFloatingIps, portIds } from "./networks";
import { type Target, type Tenant, UNFINISHED } from "./target";
import { findVolume, type Volumes } from "./volumes";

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

function bootProperties({ disks, firmware }: Server): Disk["properties"] {
  const { properties } = disks[0]!;
  // Debian's UEFI firmware is made for q35.
  return {
    ...(firmware === "uefi" && { hw_machine_type: "q35" }),
    ...properties,
    hw_firmware_type: firmware,
  };
}

async function copy({ source, volumes }: Workplace, server: Server): Promise<string[]> {
  const ids: string[] = [];
  for (const [i, data] of (await source.disksOf(server)).entries()) {
    const disk = server.disks[i]!;
    ids.push(await volumes.ensure(disk, data));
    if (!server.convert && !server.adjust) source.forget(disk);
  }
  await volumes.describe(ids[0]!, { bootable: true, properties: bootProperties(server) });
  return ids;
}

/** A server keeps its key when the key pair is gone. */
const keyName = ({ id }: Server): string => `imported-${id.replaceAll(".", "-")}`;

async function create(
  place: Workplace,
  server: Server,
  flavorRef: string,
  volumes: readonly string[],
): Promise<string> {
  const { member, target, tenant } = place;
  const { configDrive, description, id, metadata, name, publicKey, tags, zone } = server;
  if (publicKey) {
    await member.remove(COMPUTE, `/os-keypairs/${keyName(server)}`);
    await member.ask("POST", COMPUTE, "/os-keypairs", {
      keypair: { name: keyName(server), type: "ssh", public_key: publicKey },
    });
  }
  const ports = await portIds(target.admin, tenant, portsOfServer(server));
  target.say(`${name}: booting`);
  const body = {
    name,
    flavorRef,
    description,
    tags,
    availability_zone: zone,
    config_drive: configDrive,
    key_name: publicKey && keyName(server),
    metadata: { ...metadata, [MARK]: id, [UNFINISHED]: "true" },
    networks: ports.length > 0 ? ports.map((port) => ({ port })) : "none",
    // None is deleted with the server yet, so a failed boot costs no copy.
    block_device_mapping_v2: volumes.map((uuid, i) => ({
      uuid,
      source_type: "volume",
      destination_type: "volume",
      boot_index: i === 0 ? 0 : -1,
    })),
  };
  return (await member.post<Named>(COMPUTE, "/servers", "server", { server: body })).id;
}

async function finish(
  { member, source, target, tenant }: Workplace,
  server: Server,
  id: string,
): Promise<void> {
  const { admin, say } = target;
  const [path, look] = [`/servers/${id}`, () => getServer(admin, id)];
  const { status } = await reaches(server.name, ["ACTIVE", "SHUTOFF"], API_SECONDS, look);
  source.forget(server, ...server.disks);
  if (!server.running && status === "ACTIVE") {
    // Nova can't create a server that is off.
    await admin.ask("POST", COMPUTE, `${path}/action`, { "os-stop": null });
    await reaches(server.name, ["SHUTOFF"], SHUTDOWN_SECONDS, look);
  }
  const volumes = await volumesOf(admin, tenant.id);
  for (const disk of server.disks.filter(({ deleteWithServer }) => deleteWithServer)) {
    const volumeId = findVolume(volumes, disk)!.id;
    await admin.ask("PUT", COMPUTE, `${path}/os-volume_attachments/${volumeId}`, {
      volumeAttachment: { volumeId, delete_on_termination: true },
    });
  }
  if (server.publicKey) await member.remove(COMPUTE, `/os-keypairs/${keyName(server)}`);
  await bindFloatingIps(admin, tenant, portsOfServer(server));
  await admin.remove(COMPUTE, `${path}/metadata/${UNFINISHED}`);
  const addresses = server.ports.flatMap((port) => [
    ...port.addresses,
    ...port.floatingIps.map(({ address }) => address),
  ]);
  say(
    `${server.name}: imported as ${id}${addresses.length > 0 ? `, at ${addresses.join(", ")}` : ""}`,
  );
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
  const id =
    found && !hasFailed ? found.id : await create(place, server, flavor, await copy(place, server));
  await finish(place, server, id);
}
