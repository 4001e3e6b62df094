import type { Json } from "../../../../components/access/openstack";
import {
  type ApiAttachment,
  type ApiImage,
  type ApiServer,
  type ApiVolume,
  deviceName,
  MARK,
  rootAttachment,
} from "../../api";
import type { Disk, Draft } from "../../plan";
import { GIB } from "../../tools";
import { type Notes, type Verdict, verdicts } from "./account";
import { ATTACHMENT, VOLUME } from "./fields";
import { hardware, pick } from "./hardware";

/** Volumes, and the disks of a server. */

/** Without passwords, Cinder's own notes, and those of an earlier import. */
export const metadataOf = (values: Json): Record<string, string> =>
  pick(
    values,
    (key) => !key.startsWith(MARK) && !["admin_pass", "attached_mode", "readonly"].includes(key),
  );

export const volumeName = ({ id, name }: ApiVolume): string =>
  name === null || name === "" ? id : name;

export function diskOf(volume: ApiVolume, notes: Notes): Draft<Disk> {
  const name = volumeName(volume);
  notes.addAll(`volume ${name}`, verdicts(VOLUME, volume));
  if (volume.metadata.readonly === "True")
    notes.addAll(`volume ${name}`, [{ kind: "readOnly", what: "readonly in its metadata" }]);
  return {
    id: volume.id,
    name,
    sizeGiB: volume.size,
    from: { kind: "volume", id: volume.id },
    bootable: volume.bootable === "true" || undefined,
    description: volume.description ?? undefined,
    metadata: metadataOf(volume.metadata),
    properties: hardware(volume.volume_image_metadata ?? {}),
  };
}

/** With a flavor without a disk, it is as large as the image. Undefined if nothing tells. */
export function rootGiB({ flavor }: ApiServer, image: ApiImage | undefined): number | undefined {
  const bytes = image?.virtual_size ?? (image?.disk_format === "raw" ? image.size : undefined);
  return flavor.disk || (bytes ? Math.ceil(bytes / GIB) : undefined);
}

/** The API shows only the name that Nova chose for the bus. */
function busOf({ device }: ApiAttachment, usual = "virtio"): Disk["bus"] {
  const buses = { vd: ["virtio"], hd: ["ide"], sd: ["scsi", "sata", "usb"] }[
    deviceName(device).slice(0, 2)
  ];
  return !buses || buses.includes(usual) ? undefined : (buses[0] as Disk["bus"]);
}

export interface Storage {
  readonly server: ApiServer;
  readonly image: ApiImage | undefined;
  readonly attachments: readonly ApiAttachment[];
  /** Of its project. */
  readonly volumes: readonly ApiVolume[];
}

function novaDisk({ image, server }: Storage, found: Verdict[]): Draft<Disk> {
  const sizeGiB = rootGiB(server, image);
  if (!server.image)
    found.push({
      blocker: "no volume is at its root device. Fix: attach the volume that it boots from",
    });
  else if (image?.disk_format === "iso")
    found.push({
      blocker: "it boots from a CD. Fix: launch a server from the disk that it was installed on",
    });
  else if (sizeGiB === undefined)
    found.push({
      blocker:
        "neither its flavor nor its image tells the size of its disk. Fix: resize it to a flavor with a disk",
    });
  return {
    id: server.id,
    name: `${server.name.slice(0, 250)}-root`,
    sizeGiB: sizeGiB ?? 1,
    from: { kind: "server", id: server.id },
    deleteWithServer: true,
  };
}

/** The root disk is first. @param usualBus Its hw_disk_bus. */
export function disksOf(
  storage: Storage,
  usualBus: string | undefined,
  notes: Notes,
): { disks: Draft<Disk>[]; found: Verdict[] } {
  const { attachments, server, volumes } = storage;
  const root = rootAttachment(server, attachments);
  const place = (each: ApiAttachment): string =>
    each === root ? "" : (deviceName(each.device) || "~".repeat(12)).padStart(12);
  const found: Verdict[] = [];
  const disks = root ? [] : [novaDisk(storage, found)];
  for (const attachment of attachments.toSorted((a, b) => (place(a) < place(b) ? -1 : 1))) {
    const { delete_on_termination, volumeId } = attachment;
    const volume = volumes.find((each) => each.id === volumeId);
    found.push(...verdicts(ATTACHMENT, attachment));
    if (!volume || volume.attachments.some(({ server_id }) => server_id !== server.id))
      found.push({
        kind: "sharedDisk",
        what: `the volume ${volume ? volumeName(volume) : `${volumeId} of another project`}`,
      });
    else if (volume.encrypted)
      found.push({ kind: "encrypted", what: `the volume ${volumeName(volume)}` });
    else if (volume.status !== "in-use")
      found.push({
        blocker: `the volume ${volumeId} is ${volume.status}. Fix: wait for Cinder, or repair the volume`,
      });
    else
      disks.push({
        ...diskOf(volume, notes),
        bus: busOf(attachment, usualBus),
        deleteWithServer: delete_on_termination || undefined,
      });
  }
  return { disks, found };
}
