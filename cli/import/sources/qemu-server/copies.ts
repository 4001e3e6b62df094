import * as fs from "node:fs";
import * as path from "node:path";
import type { DiskFile } from "../../plan";
import { isInstalled, output } from "../../tools";

/** Finds Proxmox's volumes on this machine: as copies beside the configuration, or through Proxmox's storage. */

function partsOf(volume: string): { storage: string; name: string; stem: string } {
  const [, storage = "", within] = /^(?:([a-z][\w.-]*):)?(.*)$/i.exec(volume)!;
  const name = path.basename(within!);
  return { storage, name, stem: name.replace(/\.(qcow2|raw|vmdk)$/, "") };
}

/** @param detached The VM's unused volumes. */
export async function findVolume(
  folder: string,
  volume: string,
  place: string,
  detached: readonly string[],
): Promise<DiskFile> {
  const { name, stem, storage } = partsOf(volume);
  const copyIn = (below: string): string | undefined =>
    [name, `${stem}.qcow2`, `${stem}.raw`]
      .map((each) => path.join(folder, below, each))
      .find(fs.existsSync);
  // Each storage numbers a VM's disks from 0. After a move to another one, the old disk has the same name and size.
  const namesake = detached.find((each) => partsOf(each).stem === stem);
  const ask = async (): Promise<string[]> =>
    isInstalled("pvesm") ? [(await output(place, ["pvesm", "path", "--", volume], 60)).trim()] : [];
  const file =
    copyIn(storage) ?? (namesake ? undefined : copyIn("")) ?? (await ask()).find(fs.existsSync);
  if (!file)
    throw new Error(
      `${place}: expected the disk ${volume} as a file or device, got ${namesake && copyIn("") ? `only a file that may be ${namesake}` : "none"}. Fix: copy it to ${path.join(folder, storage, stem)}.qcow2, see docs/import.md`,
    );
  // By the name, because a raw disk holds whatever its VM wrote.
  return {
    file,
    format: file.endsWith(".qcow2") ? "qcow2" : file.endsWith(".vmdk") ? "vmdk" : "raw",
  };
}
