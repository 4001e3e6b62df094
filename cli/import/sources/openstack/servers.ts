import { ApiError, type Json } from "../../../../components/access/openstack";
import {
  type ApiServer,
  type ApiVolume,
  attachmentsOf,
  COMPUTE,
  diagnosticsOf,
  getImage,
  ifThere,
  type Reader,
  rootAttachment,
} from "../../api";
import { CLOUDBASE_INIT, type Draft, type Server } from "../../plan";
import { lastPowerCut, NOVA_SECONDS } from "../../power";
import { isOurUserData } from "../../target/user-data";
import { type Notes, type Verdict, verdicts } from "./account";
import { disksOf, metadataOf, type Storage } from "./disks";
import { FLAVOR, SERVER } from "./fields";
import { type Flavors, hardware, hardwareVerdicts, pick, systemOf } from "./hardware";
import type { Networking } from "./networks";

/** A server of the old cloud, as the plan has it. */

export interface Surroundings {
  readonly api: Reader;
  readonly flavors: Flavors;
  readonly networking: Networking;
  readonly volumes: readonly ApiVolume[];
  readonly notes: Notes;
  readonly stopByNova: boolean;
}

/** Undefined if the API answers with one of these. */
async function unless<T>(statuses: readonly number[], answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof ApiError && statuses.includes(error.status)) return undefined;
    throw error;
  }
}

/** From 2025.1 on, Nova tells the properties that the image had when the server was created. */
async function detailsOf(api: Reader, id: string): Promise<ApiServer> {
  const ask = (version?: string): Promise<Json> =>
    api.ask("GET", COMPUTE, `/servers/${id}`, undefined, version);
  return ((await unless([406], ask("2.100"))) ?? (await ask())).server as ApiServer;
}

/** What Nova builds its hardware from: its image if it has one, even with a volume as the root disk. */
function propertiesOf({ attachments, image, server, volumes }: Storage): {
  all: Record<string, string>;
  isKnown: boolean;
} {
  const root = volumes.find(({ id }) => id === rootAttachment(server, attachments)?.volumeId);
  const now = image ?? root?.volume_image_metadata ?? {};
  const kept = server.image ? server.image.properties : undefined;
  const isKept = (key: string): boolean => kept !== undefined && /^(hw_|os_secure_boot)/.test(key);
  return {
    all: { ...pick(now, (key) => !isKept(key)), ...kept },
    isKnown: [kept, image, root].some(Boolean),
  };
}

/** Only the hypervisor knows their order. Nova's addresses have it too, but grouped by network. */
async function cardsOf(
  api: Reader,
  { addresses, id, status }: ApiServer,
): Promise<{ macs: string[]; isInOrder: boolean }> {
  const running =
    status === "ACTIVE" ? await unless([403, 409, 501], diagnosticsOf(api, id)) : undefined;
  const networks = Object.values(addresses).map(
    (each) => new Set(each.map((address) => address["OS-EXT-IPS-MAC:mac_addr"]!)),
  );
  const cards = running?.nic_details.map(({ mac_address }) => mac_address) ?? [];
  return {
    macs: [...new Set([...cards, ...networks.flatMap((each) => [...each])])],
    isInOrder: running !== undefined || networks.slice(0, -1).every(({ size }) => size < 2),
  };
}

async function shutdownOf(
  { api, stopByNova }: Surroundings,
  { id, status }: ApiServer,
  properties: Record<string, string>,
  found: Verdict[],
): Promise<Draft<Server>> {
  const given = properties.os_shutdown_timeout?.trim() ?? "";
  const shutdownSeconds = /^\d+$/.test(given) ? Number(given) : undefined;
  if (status !== "SHUTOFF" && !stopByNova) return { shutdownSeconds, shutdown: "inside" };
  const seconds = shutdownSeconds ?? NOVA_SECONDS;
  const wasCut = (await lastPowerCut(api, id, seconds)) !== undefined;
  if (status === "SHUTOFF") {
    if (wasCut)
      found.push({
        note: "Nova cut its power when it was stopped, so its disks are copied as after a crash",
      });
    return { shutdownSeconds, shutdown: wasCut ? "force" : undefined };
  }
  // Windows installs updates while it shuts down.
  const isSlow =
    wasCut ||
    seconds < NOVA_SECONDS ||
    (systemOf(properties) === "windows" && shutdownSeconds === undefined);
  if (isSlow)
    found.push({
      note: `Nova would cut its power after ${seconds} s, so run asks you to shut it down from inside`,
    });
  return { shutdownSeconds, shutdown: isSlow ? "inside" : "nova" };
}

async function publicKeyOf(
  api: Reader,
  { key_name: key, user_id }: ApiServer,
  found: Verdict[],
): Promise<string | undefined> {
  if (!key) return undefined;
  const path = `/os-keypairs/${encodeURIComponent(key)}?user_id=${user_id}`;
  const pair = await ifThere(api.get<Json>(COMPUTE, path, "keypair"));
  if (pair?.type === "ssh") return String(pair.public_key);
  found.push({
    note: `its key pair ${key} is deleted or no SSH key. It has only the keys on its disk`,
  });
  return undefined;
}

export async function serverOf(around: Surroundings, id: string): Promise<Draft<Server>> {
  const { api, flavors, networking, notes, volumes } = around;
  const server = await detailsOf(api, id);
  const { flavor, name, status } = server;
  const { isInOrder, macs } = await cardsOf(api, server);
  const { blockers, ports } = networking.ofServer(server, macs);
  const storage = {
    server,
    volumes,
    image: server.image ? await ifThere(getImage(api, server.image.id)) : undefined,
    attachments: await attachmentsOf(api, id),
  };
  const { all, isKnown } = propertiesOf(storage);
  const { hw_firmware_type: firmware, ...properties } = hardware(all);
  const secureBoot = [all.os_secure_boot, flavor.extra_specs?.["os:secure_boot"]].includes(
    "required",
  );
  if (secureBoot) delete properties.os_secure_boot;
  const system = systemOf(all);

  const { disks, found } = disksOf(storage, all.hw_disk_bus, notes);
  if (!["ACTIVE", "SHUTOFF"].includes(status))
    found.push({ blocker: `it is ${status}. Fix: start it, or shut it down` });
  const userData = server["OS-EXT-SRV-ATTR:user_data"];
  found.push(
    ...verdicts(SERVER, {
      ...server,
      "OS-EXT-SRV-ATTR:user_data": userData && !isOurUserData(userData) ? userData : null,
    }),
    ...verdicts(FLAVOR, flavor),
    ...hardwareVerdicts(flavor.extra_specs ?? {}, all),
  );
  for (const [holds, note] of [
    [!isKnown, "its image is deleted, so check its firmware and its disks' bus"],
    [!isInOrder, "the API doesn't tell the order of its cards, so check that of its ports"],
    ["admin_pass" in server.metadata, "the import leaves out admin_pass of its metadata"],
    [system === "windows", CLOUDBASE_INIT],
  ] as const)
    if (holds) found.push({ note });
  const shutdown = await shutdownOf(around, server, all, found);
  const publicKey = await publicKeyOf(api, server, found);

  return {
    name,
    id,
    blockers: [...blockers, ...notes.sort(`server ${name}`, found)],
    flavor: flavors.add(flavor),
    hostname: server["OS-EXT-SRV-ATTR:hostname"] || undefined,
    system,
    firmware: firmware === "uefi" ? "uefi" : "bios",
    secureBoot: secureBoot || undefined,
    running: status !== "SHUTOFF",
    ...shutdown,
    disks: disks.map((disk, i) => (i === 0 ? { ...disk, properties } : disk)),
    ports,
    publicKey,
    keyInstalled: publicKey === undefined ? undefined : true,
    cloudbaseInit: system === "windows" || undefined,
    configDrive: server.config_drive === "True" || undefined,
    description: server.description ?? undefined,
    metadata: metadataOf(server.metadata),
    tags: server.tags,
  };
}
