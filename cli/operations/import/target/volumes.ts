import * as fs from "node:fs";
import type { Json, OpenStack } from "../../../../components/access/openstack";
import { chooseAmong } from "../../../../components/config/errors";
import {
  API_SECONDS,
  type ApiVolume,
  discard,
  getVolume,
  MARK,
  type Named,
  reaches,
  VOLUME,
  volumesOf,
} from "../api";
import { blockNode, fileName } from "../disk";
import type { Downloads } from "../download";
import type { Disk } from "../plan";
import type { Data } from "../source";
import { GIB, gib, output, secondsFor } from "../tools";
import { type Ceph, copyToCeph } from "./ceph";
import { discardImages, upload } from "./images";
import { refuse, type Target, type Tenant } from "./target";

/** Each disk becomes a volume, whose metadata records which data it gets, and how much of that it has. */

const VERSION = `${MARK}-version`;
/** Bytes, or ALL. */
const COPIED = `${MARK}-copied`;
const ALL = "all";

export const findVolume = (there: readonly ApiVolume[], { id }: Disk): ApiVolume | undefined =>
  there.find(({ metadata }) => metadata[MARK] === id);

export const isCopied = (volume: ApiVolume | undefined): boolean =>
  volume?.metadata[COPIED] === ALL;

interface VolumeType extends Named {
  readonly extra_specs: Readonly<Record<string, string | undefined>>;
}

/** Its volume type, and the way into Ceph if its data can take it. */
export async function routeOf(
  { admin, ceph }: Target,
  disk: Disk,
): Promise<{ type: string; ceph: Ceph | undefined }> {
  const types = await admin.get<VolumeType[]>(VOLUME, "/types?is_public=None", "volume_types");
  const type =
    disk.type === undefined
      ? await admin.get<VolumeType>(VOLUME, "/types/default", "volume_type")
      : (types.find(({ name }) => name === disk.type) ??
        refuse(
          disk.name,
          `there is no volume type ${disk.type}`,
          chooseAmong(
            disk.type,
            types.map(({ name }) => name),
          ),
        ));
  const backend = type.extra_specs.volume_backend_name;
  const isInCeph = ceph && (backend === undefined ? !ceph.hasOthers : backend in ceph.pools);
  // Only Cinder has the key of an encrypted volume.
  const isPlain =
    isInCeph && !(await admin.ask("GET", VOLUME, `/types/${type.id}/encryption`)).provider;
  return { type: type.id, ceph: isPlain ? ceph : undefined };
}

export class Volumes {
  /** @param member The administrator in the tenant's project. */
  constructor(
    private readonly target: Target,
    private readonly tenant: Tenant,
    private readonly member: OpenStack,
    private readonly downloads: Downloads,
  ) {}

  private available(disk: Disk, id: string, seconds = API_SECONDS): Promise<ApiVolume> {
    return reaches(`the volume ${disk.name}`, ["available"], seconds, () =>
      getVolume(this.target.admin, id),
    );
  }

  private async create(
    disk: Disk,
    type: string,
    version: string,
    imageRef?: string,
  ): Promise<string> {
    const metadata = {
      ...disk.metadata,
      [MARK]: disk.id,
      [VERSION]: version,
      ...(!imageRef && { [COPIED]: "0" }),
    };
    const volume = {
      name: disk.name,
      description: disk.description,
      size: disk.sizeGiB,
      volume_type: type,
      metadata,
      imageRef,
    };
    return (await this.member.post<Named>(VOLUME, "/volumes", "volume", { volume })).id;
  }

  private async record(id: string, copied: string): Promise<void> {
    await this.target.admin.ask("POST", VOLUME, `/volumes/${id}/metadata`, {
      metadata: { [COPIED]: copied },
    });
  }

  private async directly(
    ceph: Ceph,
    disk: Disk,
    data: Data,
    type: string,
    begun: string | undefined,
  ): Promise<string> {
    const file = await data.open();
    const id = begun ?? (await this.create(disk, type, data.version));
    const volume = await this.available(disk, id);
    const backend = /@([^#]+)/.exec(volume["os-vol-host-attr:host"] ?? "")?.[1] ?? "none";
    const pool = ceph.pools[backend];
    if (!pool || volume.encrypted)
      refuse(
        disk.name,
        `expected a plain volume in Ceph, got one on the backend ${backend}`,
        "add --through-glance",
      );
    const from = Number(volume.metadata[COPIED]);
    this.target.say(`${disk.name}: copying${from > 0 ? `, from ${gib(from)} on` : ""}`);
    await copyToCeph(
      ceph,
      file,
      `${pool}/volume-${volume["os-vol-mig-status-attr:name_id"] ?? id}`,
      from,
      async (bytes, total) => {
        await this.record(id, String(bytes));
        this.target.say(`${disk.name}: copied ${gib(bytes)} of ${gib(total)}`);
      },
    );
    return id;
  }

  /** As qcow2, which has no empty blocks. A volume from a raw image would be a clone, and depend on the image. */
  private async throughGlance(
    disk: Disk,
    data: Data,
    type: string,
    begun: string | undefined,
  ): Promise<string> {
    const { admin, say } = this.target;
    const seconds = secondsFor(disk.sizeGiB * GIB);
    let id = begun;
    if (!id) {
      const [file, packed] = [
        await data.open(),
        this.downloads.path(disk.id, data.version, "upload"),
      ];
      say(`${disk.name}: uploading`);
      await output(
        `the copy of ${file.file} failed`,
        ["qemu-img", "convert", "-O", "qcow2", fileName(blockNode(file)), packed],
        seconds,
      );
      const image = await upload(admin, this.tenant, disk.id, packed, {
        name: `${MARK}-${disk.id}`,
        visibility: "private",
        disk_format: "qcow2",
        container_format: "bare",
      });
      fs.rmSync(packed);
      id = await this.create(disk, type, data.version, image);
    }
    say(`${disk.name}: Cinder copies the image`);
    await this.available(disk, id, seconds);
    return id;
  }

  /** Creates and fills it, or goes on with that. @returns its id. */
  async ensure(disk: Disk, data: Data): Promise<string> {
    const { admin, say } = this.target;
    const found = findVolume(await volumesOf(admin, this.tenant.id), disk);
    const isCurrent = found?.metadata[VERSION] === data.version;
    if (found && isCopied(found)) {
      // A server may have written to it since.
      if (!isCurrent)
        refuse(
          disk.name,
          "its source has changed since the volume was copied",
          `delete the volume ${found.id}, and run the command again`,
        );
      return (await this.available(disk, found.id)).id;
    }

    const { ceph, type } = await routeOf(this.target, disk);
    const wasDirect = /^\d+$/.test(found?.metadata[COPIED] ?? "");
    const goesOn =
      isCurrent &&
      found.size === disk.sizeGiB &&
      wasDirect === Boolean(ceph) &&
      !/error|deleting/.test(found.status);
    if (found && !goesOn) {
      say(
        `${disk.name}: the unfinished volume has failed, or has other data. Its copy starts again`,
      );
      await discard(admin, VOLUME, `/volumes/${found.id}`, secondsFor(found.size * GIB));
    }
    const begun = goesOn ? found.id : undefined;
    const id = await (ceph
      ? this.directly(ceph, disk, data, type, begun)
      : this.throughGlance(disk, data, type, begun));
    await discardImages(admin, this.tenant, disk.id);
    await this.describe(id, disk);
    await this.record(id, ALL);
    return id;
  }

  /** Tells Nova whether it boots, and on which hardware. */
  async describe(
    id: string,
    { bootable = false, properties }: Pick<Disk, "bootable" | "properties">,
  ): Promise<void> {
    const act = (body: Json): Promise<Json> =>
      this.target.admin.ask("POST", VOLUME, `/volumes/${id}/action`, body);
    await act({ "os-set_bootable": { bootable } });
    if (Object.keys(properties).length > 0)
      await act({ "os-set_image_metadata": { metadata: properties } });
  }
}
