import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { pipeline } from "node:stream/promises";
import type { Json } from "../../components/access/openstack";
import { printable } from "../../components/util/text";
import type { DiskFile } from "./plan";
import { GIB, need, output } from "./tools";
import { checkNoWriter } from "./writers";

/** Disk files on this machine. QEMU opens whatever file a header names, so this reads the header first. */

export interface LocalDisk extends DiskFile {
  /** A qcow2 file with what a conversion has changed. */
  readonly overlay?: string;
}

type Place = Omit<DiskFile, "format">;

const SECTOR = 512;
/** QEMU reads no longer descriptor of a VMDK. */
const HEAD_BYTES = 2 ** 20;
const FLATTEN =
  "merge it into one file where it comes from, such as with qemu-img convert -O qcow2";

function refuse({ file }: Place, what: string, fix: string): never {
  throw new Error(printable(`${file}: ${what}. Fix: ${fix}`));
}

function head(place: Place): Buffer {
  const stat = fs.statSync(place.file, { throwIfNoEntry: false });
  if (!stat?.isFile() && !stat?.isBlockDevice())
    refuse(place, "expected a file or a block device, got none", "correct the path");
  const buffer = Buffer.alloc(HEAD_BYTES);
  const handle = fs.openSync(place.file, "r");
  try {
    if (
      fs.readSync(
        handle,
        buffer,
        0,
        Math.min(HEAD_BYTES, place.bytes ?? Infinity),
        place.offset ?? 0,
      ) === 0
    )
      refuse(place, "it is empty", "copy it again");
  } finally {
    fs.closeSync(handle);
  }
  return buffer;
}

/** By how they begin. As raw disks, they would become servers that don't boot. */
const UNSUPPORTED = {
  "a compressed file or an archive": [
    "\x1f\x8b",
    "\xfd7zXZ",
    "\x28\xb5\x2f\xfd",
    "PK\x03\x04",
    "BZh",
    "\x89LZO",
    "7z\xbc\xaf",
  ],
  "a backup of Proxmox": ["VMA\0"],
  "a VHD, VDI or QED disk": ["conectix", "<<< ", "QED\0"],
};

export function formatOf(place: Place): DiskFile["format"] {
  const start = head(place).toString("latin1");
  if (start.startsWith("QFI\xfb")) return "qcow2";
  if (start.startsWith("vhdxfile")) return "vhdx";
  if (/^(KDMV|COWD)|^[^\0]*createType\s*=/.test(start)) return "vmdk";
  const kind = Object.entries(UNSUPPORTED).find(([, marks]) =>
    marks.some((mark) => start.startsWith(mark)),
  )?.[0];
  const isText = /^[\t\n\r -~]{64}/.test(start);
  const other =
    kind ?? (start.startsWith("ustar", 257) ? "a tar archive" : isText ? "text" : undefined);
  if (other || /\.(qcow2|vmdk|vhdx)$/i.test(place.file) !== /-flat\.vmdk$/i.test(place.file))
    refuse(
      place,
      `expected a qcow2, raw, VHDX or VMDK disk, got ${other ?? "a file without its format's header"}`,
      "unpack it, or convert it with qemu-img convert",
    );
  return "raw";
}

/** @param isOverlay Its backing file is never opened. */
function checkQcow2(place: Place, isOverlay = false): void {
  const header = head(place);
  if (!isOverlay && header.readBigUInt64BE(8) !== 0n)
    refuse(place, "it names a backing file", FLATTEN);
  if (header.readUInt32BE(4) > 2 && header.readBigUInt64BE(72) & 4n)
    refuse(place, "it names a data file", FLATTEN);
  if (header.readUInt32BE(32) !== 0)
    refuse(place, "it is encrypted", "decrypt it with qemu-img convert");
}

/** @returns the files of its extents. */
function checkVmdk(place: Place, mayNameExtents = place.offset === undefined): string[] {
  const header = head(place);
  const text = header.toString("latin1");
  if (text.startsWith("COWD") || text.includes("parentFileNameHint"))
    refuse(place, "it names a parent disk", "delete the VM's snapshots, and copy it again");
  // Without a capacity, QEMU reads its descriptor as a list of files.
  if (text.startsWith("KDMV") && header.readBigUInt64LE(12) !== 0n) return [];
  if (text.startsWith("KDMV") || !mayNameExtents) refuse(place, "it names other files", FLATTEN);
  const lines = header
    .toString()
    .replace(/\0[^]*/, "")
    .split("\n");
  return lines
    .filter((line) => /^\s*RW/.test(line))
    .map((line) => {
      const [, kind, name] =
        /^RW \d+ (FLAT|SPARSE|VMFS) "([^"/\\:]+-(?:flat|[fs]\d+)\.vmdk)"(?: \d+)?\s*$/.exec(line) ??
        [];
      const file = name && path.join(path.dirname(place.file), name);
      if (!file || !fs.lstatSync(file, { throwIfNoEntry: false })?.isFile())
        refuse(
          place,
          `it names another file than its own extents beside it (${line.trim().slice(0, 100)})`,
          "copy NAME-flat.vmdk or NAME-s001.vmdk into its folder",
        );
      if (kind === "SPARSE") checkVmdk({ file }, false);
      return file;
    });
}

/** All files that it consists of. @throws Error if it names others. */
export function filesOf(disk: LocalDisk): string[] {
  if (disk.overlay) checkQcow2({ file: disk.overlay }, true);
  if (disk.format === "vmdk") return [disk.file, ...checkVmdk(disk)];
  if (disk.format === "qcow2") checkQcow2(disk);
  else head(disk);
  return [disk.file];
}

/** QEMU's options for it. They name each format, so QEMU guesses none. */
export function blockNode(disk: LocalDisk): Json {
  const { bytes, file: filename, format, offset, overlay } = disk;
  filesOf(disk);
  const whole = {
    driver: fs.statSync(filename).isBlockDevice() ? "host_device" : "file",
    filename,
  };
  const part = {
    driver: "raw",
    file: whole,
    offset,
    size: bytes && Math.ceil(bytes / SECTOR) * SECTOR,
  };
  const base = {
    driver: format,
    file: offset === undefined ? whole : part,
    ...(["qcow2", "vmdk"].includes(format) && { backing: null }),
  };
  return overlay
    ? { driver: "qcow2", file: { driver: "file", filename: overlay }, backing: base }
    : base;
}

export const fileName = (node: Json): string => `json:${JSON.stringify(node)}`;

/** As its server sees it. */
export async function sizeOf({ overlay: _, ...disk }: LocalDisk): Promise<number> {
  need("prlimit", "qemu-img");
  // Nova's limits for the same look at a user's image.
  const limited = [
    "prlimit",
    `--as=${GIB}`,
    "--cpu=30",
    "qemu-img",
    "info",
    "--force-share",
    "--output=json",
  ];
  const said = await output(
    `${disk.file} is not a valid ${disk.format} disk`,
    [...limited, fileName(blockNode(disk))],
    120,
  );
  return (JSON.parse(said) as { "virtual-size": number })["virtual-size"];
}

/** @returns what it could not check. @throws Error if something on this machine can write to it. */
export const checkUnused = (disk: DiskFile): string[] => filesOf(disk).flatMap(checkNoWriter);

export async function checksumOf(
  { bytes = Infinity, file, offset: start = 0 }: Place,
  algorithm: string,
): Promise<string> {
  const hash = createHash(algorithm);
  await pipeline(
    fs.createReadStream(file, { start, end: start + bytes - 1, highWaterMark: HEAD_BYTES }),
    hash,
  );
  return hash.digest("hex");
}

export async function hasChecksum(place: Place, checksum: string): Promise<boolean> {
  const [algorithm, expected] = checksum.split(":");
  return (await checksumOf(place, algorithm!)) === expected;
}
