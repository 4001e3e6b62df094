import * as path from "node:path";
import { formatOf } from "../disk";
import { digest } from "../tools";
import { type Machine, measured, type Placement } from "./machine";

/** One server with these disks, of which nothing else is known. */
export async function fromDiskFiles(
  files: readonly string[],
  { network }: Placement,
): Promise<Machine> {
  const found = files.map((file) => ({ file, format: formatOf({ file }) }));
  const [first] = files as [string];
  return {
    id: digest(files),
    name: path.parse(first).name,
    vcpus: 2,
    ramMiB: 2048,
    firmware: "bios",
    isWindows: false,
    hasVirtio: !/vmdk|vhdx/i.test(`${found[0]!.format} ${path.extname(first)}`),
    disks: await Promise.all(found.map(measured)),
    ports: network ? [{ network }] : [],
    blockers: [],
    notes: ["a disk file doesn't say what it needs. Check flavor, firmware and convert"],
  };
}
