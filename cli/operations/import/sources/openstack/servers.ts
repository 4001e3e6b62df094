import type { Json, OpenStack } from "../../../../../components/access/openstack";
import { type ApiServer, type ApiVolume, COMPUTE, getImage, ifThere, MARK } from "../../api";
import type { Disk, Draft, Plan, Server } from "../../plan";
import { digest, GIB } from "../../tools";
import type { Networking } from "./networks";

/** Servers, with their volumes and flavors. */

export const pick = (values: Json, isKept: (key: string) => boolean): Record<string, string> =>
  Object.fromEntries(
    Object.entries(values).flatMap(([key, value]) =>
      typeof value === "string" && isKept(key) ? [[key, value]] : [],
    ),
  );

/** Without passwords, Cinder's own notes, and those of an earlier import. */
const metadataOf = (values: Json): Record<string, string> =>
  pick(
    values,
    (key) => !key.startsWith(MARK) && !["admin_pass", "attached_mode", "readonly"].includes(key),
  );

/** What decides about a server's hardware. The new hosts may lack the old version of a machine type. */
function hardware(image: Json): Record<string, string> {
  const { hw_machine_type: type, ...rest } = pick(image, (key) =>
    /^(hw_|os_(type|distro|version|admin_user|secure_boot|require_quiesce)$|img_config_drive$)/.test(
      key,
    ),
  );
  return { ...rest, ...(type?.includes("q35") && { hw_machine_type: "q35" }) };
}

export function diskOf(volume: ApiVolume): Draft<Disk> {
  return {
    id: volume.id,
    name: volume.name === null || volume.name === "" ? volume.id : volume.name,
    sizeGiB: volume.size,
    from: { kind: "volume", id: volume.id },
    bootable: volume.bootable === "true" || undefined,
    description: volume.description ?? undefined,
    metadata: metadataOf(volume.metadata),
    properties: hardware(volume.volume_image_metadata ?? {}),
  };
}

type Flavor = Draft<Plan["flavors"][number]>;

/** A server keeps its flavor as it was, so one name can have several sizes. */
export class Flavors {
  readonly all = new Map<string, Flavor>();

  add({ disk, extra_specs = {}, original_name, ram, swap, vcpus }: ApiServer["flavor"]): string {
    // The others choose hosts of the old cloud.
    const extraSpecs = pick(extra_specs, (key) => /^(hw|hw_rng|hw_video|os|quota):/.test(key));
    const size = { vcpus, ramMiB: ram, diskGiB: disk, swapMiB: swap || undefined, extraSpecs };
    const first = this.all.get(original_name);
    const isOther = first && digest(first) !== digest({ name: original_name, ...size });
    const name = isOther ? `${original_name}-${digest(size).slice(0, 6)}` : original_name;
    this.all.set(name, { name, ...size });
    return name;
  }
}

export interface Surroundings {
  readonly api: OpenStack;
  readonly flavors: Flavors;
  readonly networking: Networking;
  readonly volumes: readonly ApiVolume[];
  readonly notes: string[];
}

interface Attachment {
  readonly volumeId: string;
  readonly device?: string | null;
  readonly delete_on_termination: boolean;
}

async function rootDisk(
  { api, notes }: Surroundings,
  { flavor, id, name }: ApiServer,
  imageId: string,
): Promise<Draft<Disk>> {
  const image = await ifThere(getImage(api, imageId));
  if (!image) notes.push(`the image of ${name} is deleted, so check its firmware and sizeGiB`);
  // With a flavor without a disk, it is as large as the image.
  const sizeGiB =
    flavor.disk || Math.max(1, Math.ceil((image?.virtual_size ?? image?.size ?? 0) / GIB));
  return {
    id,
    name: `${name.slice(0, 250)}-root`,
    sizeGiB,
    from: { kind: "server", id },
    deleteWithServer: true,
    properties: hardware(image ?? {}),
  };
}

export async function serverOf(around: Surroundings, server: ApiServer): Promise<Draft<Server>> {
  const { api, flavors, networking, notes, volumes } = around;
  const { flavor, id, image, key_name: key, name, status } = server;
  const macs = Object.values(server.addresses).flatMap((each) =>
    each.map((address) => address["OS-EXT-IPS-MAC:mac_addr"]!),
  );
  const { blockers, ports } = networking.ofServer(id, macs);

  const place = ({ device }: Attachment): string =>
    device === server["OS-EXT-SRV-ATTR:root_device_name"] ? "" : (device ?? "~").padStart(12);
  const attachments = await api.get<Attachment[]>(
    COMPUTE,
    `/servers/${id}/os-volume_attachments`,
    "volumeAttachments",
  );
  const disks = image ? [await rootDisk(around, server, image.id)] : [];
  for (const { delete_on_termination, volumeId } of attachments.sort((a, b) =>
    place(a) < place(b) ? -1 : 1,
  )) {
    const volume = volumes.find((each) => each.id === volumeId);
    if (!volume || volume.attachments.length > 1)
      blockers.push(
        `it shares the volume ${volumeId} with another server or project. Fix: detach it`,
      );
    else if (volume.encrypted)
      blockers.push(
        `the volume ${volumeId} is encrypted, and its key can't move. Fix: copy its files to a volume without encryption`,
      );
    else disks.push({ ...diskOf(volume), deleteWithServer: delete_on_termination || undefined });
  }

  const { hw_firmware_type: firmware, ...properties } = disks[0]?.properties ?? {};
  const wishes = Object.keys({ ...flavor.extra_specs, ...properties }).join(" ");
  if (!["ACTIVE", "SHUTOFF"].includes(status))
    blockers.push(`it is ${status}. Fix: start it, or shut it down`);
  if (flavor.ephemeral > 0)
    blockers.push(
      "no API reads its ephemeral disk. Fix: move that data to a volume, and resize it to a flavor without one",
    );
  if (/hw[:_]tpm_/.test(wishes))
    blockers.push(
      "it has a TPM, whose keys can't move. Fix: decrypt its disks, and resize it to a flavor without one",
    );
  if (/pci_passthrough:|resources\w*:VGPU/.test(wishes))
    blockers.push("it has a PCI device. Fix: resize it to a flavor without one");
  if (server["OS-EXT-SRV-ATTR:user_data"])
    notes.push(`the user data of ${name} stays behind, so that cloud-init doesn't run it again`);

  const pair = key
    ? await ifThere(
        api.get<Json>(
          COMPUTE,
          `/os-keypairs/${encodeURIComponent(key)}?user_id=${server.user_id}`,
          "keypair",
        ),
      )
    : undefined;
  if (key && pair?.type !== "ssh")
    notes.push(
      `the key pair ${key} of ${name} is deleted or no SSH key. The server has only the keys on its disk`,
    );
  return {
    name,
    id,
    blockers,
    flavor: flavors.add(flavor),
    firmware: firmware === "uefi" ? "uefi" : "bios",
    running: status !== "SHUTOFF",
    disks: disks.map((disk, i) => (i === 0 ? { ...disk, properties } : disk)),
    ports,
    publicKey: pair?.type === "ssh" ? String(pair.public_key) : undefined,
    configDrive: server.config_drive === "True" || undefined,
    description: server.description ?? undefined,
    metadata: metadataOf(server.metadata),
    tags: server.tags,
  };
}
