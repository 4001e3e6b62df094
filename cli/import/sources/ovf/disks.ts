import * as fs from "node:fs";
import { formatOf } from "../../disk";
import type { DiskFile } from "../../plan";
import { GIB, MIB } from "../../tools";
import { measured } from "../machine";
import { type Fact, isOn, OFF, vocabulary } from "../rules/facts";
import type { Attached } from "../vmware/settings";
import { attachmentOf, idOf, is, labelOf } from "./items";
import { all, bytesOf, type Element, Invalid, one, textOf } from "./xml";

/** The way from a disk's item through the DiskSection and the References to its file. */

export interface Package {
  readonly envelope: Element;
  /** By their href. */
  readonly places: Readonly<Record<string, Omit<DiskFile, "format"> | undefined>>;
}

export interface OvfDisk extends Attached {
  readonly item: Element;
  /** oVirt's and XenServer's mark. */
  readonly boots: boolean;
}

const attribute = vocabulary({
  carried: "(capacity)?allocationUnits boot capacity disk-interface diskId fileRef isBootable",
  harmless: `
    actual_size cinder_volume_type description disk-(alias|description|type) disk_storage_type=(CINDER|IMAGE|MANAGED_BLOCK_STORAGE)
    format incremental-backup pass-discard populatedSize required size uuid vm_snapshot_id volume-(format|type) wipe-after-delete
    (parentRef|read-only|scsi_reservation|shareable)=${OFF}`,
  dependentDisk: "parentRef",
  hostDisk: "disk_storage_type=LUN",
  readOnly: "read-only",
  sharedDisk: "scsi_reservation shareable",
});

/** The disk and the file that an item names. */
function referencesOf(envelope: Element, item: Element): { disk?: Element; file?: Element } {
  // XenServer gives the item its disk's id instead.
  const resource = textOf(item, "HostResource") ?? (is("disk")(item) ? idOf(item) : undefined);
  if (resource === undefined) return {};
  const [, kind, name] = /^(?:(?:ovf:)?\/*(disk|file)\/)?(.*)$/s.exec(resource)!;
  const disks = all(envelope, "DiskSection/Disk");
  // oVirt can name a disk by its file.
  const disk =
    disks.find(({ attributes }) => kind !== "file" && attributes.diskId === name) ??
    disks.find(({ attributes }) => attributes.fileRef === name);
  const file = all(envelope, "References/File").find(
    ({ attributes }) => attributes.id === (disk ? disk.attributes.fileRef : name),
  );
  return { ...(disk && { disk }), ...(file && { file }) };
}

/** @param valueOf Gives the value of a property, which a capacity can name. */
function capacityOf(
  disk: Element | undefined,
  item: Element,
  valueOf: (key: string) => string | undefined,
): number | undefined {
  const label = labelOf(item);
  if (disk?.attributes.capacity) {
    const { allocationUnits = "byte", capacity, capacityAllocationUnits } = disk.attributes;
    const number = capacity.replace(/^\$\{(.*)\}$/, (whole, key: string) => valueOf(key) ?? whole);
    return bytesOf(number, capacityAllocationUnits ?? allocationUnits, label);
  }
  const quantity = textOf(item, "VirtualQuantity");
  // With a file, the quantity often counts the disks.
  const units =
    textOf(item, "VirtualQuantityUnits") ??
    (textOf(item, "HostResource") ? undefined : textOf(item, "AllocationUnits"));
  if (quantity && units && /byte|^[kmgt]i?b$/i.test(units)) return bytesOf(quantity, units, label);
  // Cloud Director's.
  const mebibytes = one(item, "HostResource")?.attributes.capacity;
  return mebibytes ? bytesOf(mebibytes, "MiB", label) : undefined;
}

function placeOf({ places }: Package, file: Element): Omit<DiskFile, "format"> {
  const { chunkSize, compression = "", href = "" } = file.attributes;
  if (!["", "identity"].includes(compression) || chunkSize !== undefined)
    throw new Invalid(
      `'${href}' is compressed or split`,
      "unpack it under that name beside the .ovf file, delete compression and chunkSize there and the .mf file, and name the .ovf file",
    );
  const place = Object.hasOwn(places, href) ? places[href] : undefined;
  if (place) return place;
  throw new Invalid(
    `it names the file '${href}', which is not a part of it`,
    "put that file beside the .ovf file, or into the archive",
  );
}

/** Without a disk if it can't be copied. */
export async function diskOf(
  source: Package,
  item: Element,
  items: readonly Element[],
  valueOf: (key: string) => string | undefined,
): Promise<{ disk?: OvfDisk; facts: Fact[] }> {
  const label = labelOf(item);
  const { disk, file } = referencesOf(source.envelope, item);
  const { attributes = {} } = disk ?? {};
  const facts = Object.entries(attributes).flatMap(([key, value]) =>
    attribute(key, value, `${label} ${key}`),
  );
  if (facts.some(({ kind }) => ["dependentDisk", "hostDisk"].includes(kind))) return { facts };
  if (!isOn(textOf(item, "IsPlugged") ?? "1"))
    return { facts: [{ kind: "detached", what: label }] };
  const bytes = capacityOf(disk, item, valueOf);
  const common = {
    ...attachmentOf(item, items, attributes["disk-interface"]),
    label,
    item,
    boots: isOn(attributes.boot ?? attributes.isBootable),
  };
  if (!file) {
    const lost = disk ? attributes.fileRef : textOf(item, "HostResource");
    if (lost) throw new Invalid(`${label} names '${lost}', which its description lacks`);
    if (!bytes) throw new Invalid(`expected a file or a capacity for ${label}, got neither`);
    return { disk: { ...common, from: { blank: true }, bytes }, facts };
  }
  const place = placeOf(source, file);
  const length = place.bytes ?? fs.statSync(place.file).size;
  if (!place.checksum && length < Number(file.attributes.size))
    facts.push({ kind: "shortFile", what: file.attributes.href! });
  // oVirt rounds a capacity up to whole GiB.
  const step = attributes["disk-interface"] ? GIB : MIB;
  return {
    disk: {
      ...common,
      ...(await measured({ ...place, format: formatOf(place) })),
      described: bytes ? { bytes, step } : undefined,
    },
    facts,
  };
}

/** The disks and files that none of these items uses. */
export function unused({ envelope }: Package, items: readonly Element[]): Fact[] {
  const used = new Set(items.flatMap((item) => Object.values(referencesOf(envelope, item))));
  const disks = all(envelope, "DiskSection/Disk").filter((each) => !used.has(each));
  // The note about UEFI's variables covers an .nvram file, and the others are texts and icons.
  const files = all(envelope, "References/File").filter(
    (each) =>
      !used.has(each) &&
      !/\.(nvram|png|jpe?g|gif|ico|msg|txt|xml)$/i.test(each.attributes.href ?? "") &&
      disks.every(({ attributes }) => attributes.fileRef !== each.attributes.id),
  );
  return [
    ...disks.map(({ attributes }) => `the disk ${attributes.diskId ?? ""}`),
    ...files.map(({ attributes }) => `the file ${attributes.href ?? ""}`),
  ].map((what) => ({ kind: "detached", what }));
}
