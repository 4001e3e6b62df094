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
  // The format tells which hypervisor it comes from.
  const isKvm = !/vmdk|vhdx/i.test(`${found[0]!.format} ${path.extname(first)}`);
  return {
    id: digest(files),
    name: path.parse(first).name,
    vcpus: 2,
    ramMiB: 2048,
    system: undefined,
    firmware: "bios",
    disks: await Promise.all(
      found.map(async (each) => ({
        ...(await measured(each)),
        label: path.basename(each.file),
        controller: isKvm ? ("virtio" as const) : undefined,
      })),
    ),
    cards: network ? [{ label: "its card", network }] : [],
    facts: [],
    notes: ["a disk file doesn't say what it needs. Check flavor, firmware and convert"],
  };
}
