import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { convert, isConverted } from "./convert";
import { checkUnused, filesOf, hasChecksum, type LocalDisk, sizeOf } from "./disk";
import type { Downloads } from "./download";
import type { Disk, DiskFile, Image, Plan, Server } from "./plan";
import { openStackRemote } from "./sources/openstack/remote";
import { checkVmOff } from "./sources/proxmox-host/local";
import type { RemoteSource } from "./sources/remote";
import { vSphereRemote } from "./sources/vsphere";
import { digest, GIB, gib, type Say } from "./tools";

/** The data of a plan, as files on this machine. */

/** What a volume is to hold. */
export interface Data {
  /** Changes with the data, so that no copy goes on with other bytes than it began with. */
  readonly version: string;
  readonly open: () => Promise<LocalDisk>;
}

async function checkSize(disk: Disk, file: DiskFile): Promise<void> {
  const bytes = await sizeOf(file);
  if (bytes > disk.sizeGiB * GIB)
    throw new Error(
      `${disk.name}: expected at most ${disk.sizeGiB} GiB, got ${gib(bytes)} in ${file.file}. Fix: set its sizeGiB to ${Math.ceil(bytes / GIB)}`,
    );
}

export class Source {
  private opened: Promise<RemoteSource> | undefined;

  constructor(
    private readonly origin: Plan["source"],
    private readonly downloads: Downloads,
    private readonly say: Say,
  ) {}

  /** An import that is finished doesn't need its source. */
  private remote(): Promise<RemoteSource> {
    const { origin } = this;
    if (origin.kind === "files") throw new Error("a plan of files has no other source");
    if (origin.kind === "proxmox")
      throw new Error("a Proxmox host is no source yet. Fix: name its VMID.conf");
    return (this.opened ??=
      origin.kind === "vsphere" ? vSphereRemote(origin) : openStackRemote(origin, this.say));
  }

  /** Changes nothing. @throws Error if a server or a file isn't ready to be copied. */
  async check(servers: readonly Server[], others: readonly (Disk | Image)[]): Promise<void> {
    for (const server of servers) await checkVmOff(server);
    for (const item of [...servers.flatMap(({ disks }) => disks), ...others]) {
      const { from } = item;
      if (!("file" in from)) continue;
      checkUnused(from);
      if ("sizeGiB" in item) await checkSize(item, from);
      if (from.checksum && !(await hasChecksum(from, from.checksum)))
        throw new Error(
          `${from.file}: ${item.name} differs from its checksum. Fix: copy the file again`,
        );
    }
    if (this.origin.kind !== "files" && servers.length + others.length > 0)
      await (await this.remote()).check(servers, others);
  }

  async stop(server: Server): Promise<void> {
    await checkVmOff(server);
    if (this.origin.kind !== "files") await (await this.remote()).stop(server, this.say);
  }

  /** Its server has to be off. */
  async data(item: Disk | Image, server?: Server): Promise<Data> {
    const { from, id } = item;
    if ("file" in from) {
      checkUnused(from);
      const stats = filesOf(from).map((file) => fs.statSync(file));
      const version = digest(
        from,
        stats.map(({ mtimeMs, size }) => [mtimeMs, size]),
      );
      return { version, open: () => Promise.resolve(from) };
    }
    const remote = await this.remote();
    const version = digest(from, await remote.version(item, server));
    const open = async (): Promise<DiskFile> => {
      let file = this.downloads.find(id, version);
      if (!file) {
        this.say(`${item.name}: downloading`);
        file = await this.downloads.save(item, version, await remote.offer!(item, version));
        if (version !== digest(from, await remote.version(item, server)))
          throw new Error(
            `${item.name} has changed during its download. Fix: leave the source alone, and run the command again`,
          );
      }
      await remote.release(item);
      if ("sizeGiB" in item) await checkSize(item, file);
      return file;
    };
    return { version, open };
  }

  /** Shuts it down, and converts it if the plan says so. */
  async disksOf(server: Server): Promise<Data[]> {
    await this.stop(server);
    const disks: Data[] = [];
    for (const disk of server.disks) disks.push(await this.data(disk, server));
    if (!isConverted(server)) return disks;

    const files: LocalDisk[] = [];
    for (const { open } of disks) files.push(await open());
    const { adjust, convert: converts, firmware, ports } = server;
    const inputs = digest(
      disks.map(({ version }) => version),
      adjust,
      converts,
      firmware,
      ports,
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
      version,
      open: () => Promise.resolve({ ...file, overlay: overlays[i]! }),
    }));
  }

  /** Deletes what was downloaded and converted for them. */
  forget(...items: readonly { readonly id: string }[]): void {
    for (const { id } of items)
      for (const key of [id, `${id}-converted`]) this.downloads.remove(key);
  }
}
