import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import type { Blocks, LiveDisk } from "../operations/blocks/disk";
import { convert, isConverted } from "./convert";
import { checkUnused, filesOf, hasChecksum, type LocalDisk, sizeOf } from "./disk";
import type { Downloads } from "./download";
import type { Disk, DiskFile, Image, Plan, Server } from "./plan";
import { checked, joined, type Proof, unchecked } from "./proof";
import { kindOf } from "./schema/source";
import { openStackRemote } from "./sources/openstack/remote";
import { checkVmOff } from "./sources/proxmox-host/local";
import { proxmoxRemote } from "./sources/proxmox-host/remote";
import type { RemoteSource } from "./sources/remote";
import { vSphereRemote } from "./sources/vsphere";
import { digest, GIB, gib, type Say } from "./tools";

/** The data of a plan, as files on this machine. */

/** What a volume is to hold. */
export interface Data {
  /** Changes with the data. */
  readonly version: string;
  /** The same, before any conversion. */
  readonly sourceVersion: string;
  readonly open: () => Promise<LocalDisk>;
  /** For after the copy: what shows that the file had the source's data. @throws Error if the source has changed. */
  readonly confirm: () => Promise<Proof>;
  /** Instead of both, if its source writes to the volume of this id. */
  readonly fill?: ((volume: string) => Promise<Proof>) | undefined;
}

const SECTOR = 512;

export function checkSize(
  { name, sizeGiB, sourceBytes }: Disk,
  bytes: number,
  where: string,
): void {
  // QEMU rounds a size up to sectors.
  if (sourceBytes && Math.ceil(sourceBytes / SECTOR) !== Math.ceil(bytes / SECTOR))
    throw new Error(
      `${name}: expected ${sourceBytes} bytes as its source describes it, got ${bytes} in ${where}. Fix: make sure that it is the right disk and complete, and write the plan again`,
    );
  if (bytes > sizeGiB * GIB)
    throw new Error(
      `${name}: expected at most ${sizeGiB} GiB, got ${gib(bytes)} in ${where}. Fix: set its sizeGiB to ${Math.ceil(bytes / GIB)}`,
    );
}

export function openRemote(origin: Plan["source"], say: Say): Promise<RemoteSource> {
  if (origin.kind === "files") throw new Error("a plan of files has no other source");
  if (origin.kind === "backup")
    throw new Error("this is the plan of a restore. Fix: run ./cloud server-backup restore again");
  if (origin.kind === "proxmox") return Promise.resolve(proxmoxRemote(origin, say));
  return origin.kind === "vsphere" ? vSphereRemote(origin) : openStackRemote(origin, say);
}

export class Source {
  /** @param opened Its source, if only the caller can reach that. */
  constructor(
    private readonly origin: Plan["source"],
    readonly downloads: Downloads,
    readonly say: Say,
    private opened?: Promise<RemoteSource> | undefined,
  ) {}

  /** An import that is finished doesn't need its source. */
  private remote(): Promise<RemoteSource> {
    return (this.opened ??= openRemote(this.origin, this.say));
  }

  /** Changes no server and no disk. @throws Error if a server or a file isn't ready to be copied. */
  async check(servers: readonly Server[], others: readonly (Disk | Image)[]): Promise<void> {
    for (const server of servers) await checkVmOff(server);
    const items = [...servers.flatMap(({ disks }) => disks), ...others];
    for (const item of items) {
      const { from } = item;
      if (!("file" in from)) continue;
      checkUnused(from);
      if ("sizeGiB" in item) checkSize(item, await sizeOf(from), from.file);
      if (from.checksum && !(await hasChecksum(from, from.checksum)))
        throw new Error(
          `${from.file}: ${item.name} differs from its checksum. Fix: copy the file again`,
        );
    }
    if (this.origin.kind !== "files" && items.length > 0)
      await (await this.remote()).check(servers, others);
  }

  async stop(server: Server): Promise<void> {
    await checkVmOff(server);
    if (this.origin.kind !== "files") await (await this.remote()).stop(server, this.say);
  }

  /** If it can be copied while its server runs. */
  async live(disk: Disk): Promise<LiveDisk | undefined> {
    return kindOf(disk.from) && (await this.remote()).live?.(disk);
  }

  /** If it can be read in any order while its server is off. */
  async opener(disk: Disk): Promise<(() => Promise<Blocks>) | undefined> {
    const blocks = kindOf(disk.from) && (await this.remote()).blocks;
    return blocks && (() => blocks(disk));
  }

  /** Removes what a copy has needed at the source. */
  async release(item: Disk | Image): Promise<void> {
    await (await this.remote()).release(item);
  }

  async version(item: Disk | Image, server?: Server): Promise<string> {
    const { from } = item;
    if ("blank" in from) return digest(from);
    if (!("file" in from)) return digest(from, await (await this.remote()).version(item, server));
    const stats = filesOf(from).map((file) => fs.statSync(file));
    return digest(
      from,
      stats.map(({ mtimeMs, size }) => [mtimeMs, size]),
    );
  }

  async checkUnchanged(
    item: Disk | Image,
    server: Server | undefined,
    version: string,
  ): Promise<void> {
    if (version !== (await this.version(item, server)))
      throw new Error(
        `${item.name} has changed during its copy. Fix: leave the source alone, and run the command again`,
      );
  }

  private async download(
    item: Disk | Image,
    server: Server | undefined,
    version: string,
  ): Promise<DiskFile> {
    let file = this.downloads.find(item.id, version);
    if (!file) {
      const { offer } = await this.remote();
      if (!offer)
        throw new Error(
          `${item.name}: ${this.downloads.folder} no longer has its copy. Fix: delete its volume, and run the command again`,
        );
      this.say(`${item.name}: downloading`);
      file = await this.downloads.save(item, version, await offer(item, version));
      await this.checkUnchanged(item, server, version);
    }
    await this.release(item);
    if ("sizeGiB" in item) checkSize(item, await sizeOf(file), file.file);
    return file;
  }

  /** Its server has to be off. */
  async data(item: Disk | Image, server?: Server): Promise<Data> {
    const { from, id } = item;
    if ("file" in from) checkUnused(from);
    const version = await this.version(item, server);
    const versions = { version, sourceVersion: version };
    if ("blank" in from)
      return {
        ...versions,
        open: () =>
          Promise.resolve(this.downloads.blank(id, version, (item as Disk).sizeGiB * GIB)),
        confirm: () => Promise.resolve(checked()),
      };
    if (!("file" in from)) {
      const { fill } = await this.remote();
      return {
        ...versions,
        open: () => this.download(item, server, version),
        confirm: () => Promise.resolve(this.downloads.proof(id, version)),
        fill: fill && ((volume) => fill(item as Disk, volume)),
      };
    }
    const confirm = async (): Promise<Proof> => {
      const open = [...checkUnused(from), ...(server ? await checkVmOff(server) : [])];
      await this.checkUnchanged(item, server, version);
      return joined(
        from.checksum
          ? checked("its file has the checksum in the plan")
          : unchecked(
              "whether its file is complete and intact, because the plan has no checksum for it",
            ),
        unchecked(...new Set(open)),
      );
    };
    return { ...versions, open: () => Promise.resolve(from), confirm };
  }

  /** Shuts it down, and converts it if the plan says so. */
  async disksOf(server: Server): Promise<Data[]> {
    await this.stop(server);
    const disks: Data[] = [];
    for (const disk of server.disks) disks.push(await this.data(disk, server));
    if (!isConverted(server)) return disks;

    const files: LocalDisk[] = [];
    for (const { open } of disks) files.push(await open());
    const { adjust, convert: converts, firmware, ports, publicKey, system } = server;
    const inputs = digest(
      disks.map(({ version }) => version),
      adjust,
      converts,
      firmware,
      ports,
      publicKey,
      system,
    );
    const key = `${server.id}-converted`;
    const overlays = files.map((_, i) => this.downloads.path(key, inputs, `${i}.overlay`));
    const done = this.downloads.path(key, inputs, "done");
    if (!fs.existsSync(done)) {
      this.say(`${server.name}: converting`);
      this.downloads.remove(key);
      await convert(server, files, overlays, this.say);
      // No two conversions write the same bytes.
      fs.writeFileSync(done, randomUUID());
    }
    const version = digest(inputs, fs.readFileSync(done, "utf8"));
    return files.map((file, i) => ({
      ...disks[i]!,
      version,
      open: () => Promise.resolve({ ...file, overlay: overlays[i]! }),
    }));
  }

  /** Deletes what was downloaded and converted for them. */
  forget(...items: readonly { readonly id: string }[]): void {
    for (const { id } of items)
      for (const key of [id, `${id}-converted`]) this.downloads.remove(key);
  }

  /** Its failure spoils no copy. */
  async close(): Promise<void> {
    const remote = await this.opened?.catch(() => undefined);
    await remote?.close?.().catch((error: unknown) => {
      this.say(`note: ${(error as Error).message}`);
    });
  }
}
