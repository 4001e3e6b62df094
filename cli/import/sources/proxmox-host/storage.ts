import type { RbdImage } from "../../../operations/blocks/host";
import type { Run } from "./qm";

/** The disks of a Proxmox host, as its storage plugins describe them. */

export interface Volume {
  readonly format: string;
  /** As its VM sees it. */
  readonly bytes: number;
}

/** No command does only this. Proxmox turns off the logical volumes and mapped images of a VM that is off. */
const ACTIVATE =
  "use PVE::Cluster; use PVE::Storage; PVE::Cluster::cfs_update(); PVE::Storage::activate_volumes(PVE::Storage::config(), [@ARGV])";

export class Storage {
  private readonly lists = new Map<string, Promise<string>>();

  constructor(private readonly run: Run) {}

  async activate(volume: string): Promise<void> {
    await this.run(["perl", "-e", ACTIVATE, "--", volume]);
  }

  /** As QEMU takes it. */
  async path(volume: string): Promise<string> {
    return (await this.run(["pvesm", "path", "--", volume])).trim();
  }

  private async row(volume: string, isFresh = false): Promise<string[] | undefined> {
    const storage = volume.split(":")[0]!;
    if (isFresh || !this.lists.has(storage))
      this.lists.set(storage, this.run(["pvesm", "list", "--content", "images", "--", storage]));
    const lines = (await this.lists.get(storage)!).split("\n");
    const line = lines.find((each) => each.startsWith(`${volume} `));
    return line?.slice(volume.length).trim().split(/ +/);
  }

  /** @param place Begins an error. */
  async describe(volume: string, place: string): Promise<Volume> {
    let row = /^[a-z][\w.-]*:/i.test(volume) ? await this.row(volume) : undefined;
    // Proxmox only estimates the size of a qcow2 disk on a logical volume that is off.
    if (row?.[2]?.startsWith("~")) {
      await this.activate(volume);
      row = await this.row(volume, true);
    }
    const [format, , size = ""] = row ?? [];
    if (format && /^[1-9]\d*$/.test(size)) return { format, bytes: Number(size) };
    throw new Error(
      `${place}: expected the disk ${volume} on a storage of this node, got none. Fix: correct the VM in Proxmox, or name only other VMs`,
    );
  }
}

/** From `rbd:POOL[/NAMESPACE]/IMAGE:KEY=VALUE…`, in whose values a backslash protects a colon. */
export function rbdImageOf(path: string): RbdImage | undefined {
  const [scheme, name = "", ...rest] = path.split(/(?<!\\):/);
  if (scheme !== "rbd") return undefined;
  const parts = name.split("/");
  const { conf, id, ...options } = Object.fromEntries(
    rest.map((each) => each.replaceAll("\\:", ":").split(/=(.*)/, 2) as [string, string]),
  );
  return {
    pool: parts[0]!,
    namespace: parts.length > 2 ? parts[1] : undefined,
    image: parts.at(-1)!,
    conf,
    user: id,
    options,
  };
}
