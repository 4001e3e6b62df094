import * as fs from "node:fs";
import type { Json, OpenStack } from "../../../components/access/openstack";
import { chooseAmong } from "../../../components/config/errors";
import type { OpenDisk } from "../../operations/blocks/host";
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
import type { Filled } from "../blockwise";
import { blockNode, fileName } from "../disk";
import type { Downloads } from "../download";
import type { Disk } from "../plan";
import { copying, progressOf, sayKept } from "../progress";
import { checked, joined, type Proof, unchecked } from "../proof";
import type { Data } from "../source";
import { amount, GIB, output, secondsFor } from "../tools";
import { type Ceph, copyToCeph, openImage, OTHERWISE } from "./ceph";
import { discardImages, upload } from "./images";
import { refuse, type Target, type Tenant } from "./target";

/** Each disk becomes a volume, whose metadata records which data it has, and the proof of that. */

const VERSION = `${MARK}-version`;
const SOURCE = `${MARK}-source`;
/** A number while it is written directly, and then ALL. */
const COPIED = `${MARK}-copied`;
const ALL = "all";

export const findVolume = (there: readonly ApiVolume[], { id }: Disk): ApiVolume | undefined =>
  there.find(({ metadata }) => metadata[MARK] === id);

export const isCopied = (volume: ApiVolume | undefined): boolean =>
  volume?.metadata[COPIED] === ALL;

export const sourceVersionOf = ({ metadata }: ApiVolume): string | undefined => metadata[SOURCE];

/** A server may have written to the volume since. */
export function refuseChanged({ name }: Disk, { id }: ApiVolume): never {
  refuse(
    name,
    "its source has changed since the volume was copied",
    `delete the volume ${id}, and run the command again`,
  );
}

/** Cinder's limit for a value. */
const VALUE_LENGTH = 255;

/** A key for each line. */
const recorded = (proof: Proof): Record<string, string> =>
  Object.fromEntries(
    (["checked", "unchecked"] as const).flatMap((kind) =>
      proof[kind].map((line, i) => [`${MARK}-${kind}-${i}`, line.slice(0, VALUE_LENGTH)]),
    ),
  );

export function proofOf({ metadata }: ApiVolume): Proof {
  if (!metadata[SOURCE]) return unchecked("its volume, which an earlier version has copied");
  const lines = (kind: string): string[] =>
    Object.keys(metadata)
      .filter((key) => key.startsWith(`${MARK}-${kind}-`))
      .sort()
      .map((key) => metadata[key]!);
  return { checked: lines("checked"), unchecked: lines("unchecked") };
}

const isDirect = ({ metadata }: ApiVolume): boolean => /^\d+$/.test(metadata[COPIED] ?? "");

interface Result {
  readonly id: string;
  readonly proof: Proof;
}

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
  /** By `opener`. A volume that replaces a deleted one has nothing of its data. */
  private readonly opened = new Set<string>();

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
    image?: { readonly id: string; readonly version: string },
  ): Promise<string> {
    const metadata = {
      // A volume that was imported before has the marks of that import.
      ...Object.fromEntries(Object.entries(disk.metadata).filter(([key]) => !key.startsWith(MARK))),
      [MARK]: disk.id,
      ...(image ? { [VERSION]: image.version } : { [COPIED]: "0" }),
    };
    const volume = {
      name: disk.name,
      description: disk.description,
      size: disk.sizeGiB,
      volume_type: type,
      metadata,
      imageRef: image?.id,
    };
    return (await this.member.post<Named>(VOLUME, "/volumes", "volume", { volume })).id;
  }

  async find(disk: Disk): Promise<ApiVolume | undefined> {
    return findVolume(await volumesOf(this.target.admin, this.tenant.id), disk);
  }

  /** Its unfinished volume, if the copy can go on with it. Any other is deleted. */
  private async begun(
    disk: Disk,
    fits: (found: ApiVolume) => boolean,
  ): Promise<string | undefined> {
    const found = await this.find(disk);
    if (!found) return undefined;
    if (found.size === disk.sizeGiB && !/error|deleting/.test(found.status) && fits(found))
      return found.id;
    this.target.say(
      `${disk.name}: the unfinished volume has failed, or has other data. Its copy starts again`,
    );
    await discard(this.target.admin, VOLUME, `/volumes/${found.id}`, secondsFor(found.size * GIB));
    return undefined;
  }

  /** Whatever it has, a direct copy compares it with the source. */
  private async writable(disk: Disk, type: string): Promise<ApiVolume> {
    const id = (await this.begun(disk, isDirect)) ?? (await this.create(disk, type));
    return this.available(disk, id);
  }

  private open(ceph: Ceph, disk: Disk, volume: ApiVolume): Promise<OpenDisk> {
    const backend = /@([^#]+)/.exec(volume["os-vol-host-attr:host"] ?? "")?.[1] ?? "none";
    const pool = ceph.pools[backend];
    if (!pool || volume.encrypted)
      refuse(
        disk.name,
        `expected a plain volume in Ceph, got one on the backend ${backend}`,
        "add --through-glance",
      );
    return openImage(ceph, pool, `volume-${volume["os-vol-mig-status-attr:name_id"] ?? volume.id}`);
  }

  /** Creates its volume, if that can be written directly. */
  async opener(disk: Disk): Promise<(() => Promise<OpenDisk>) | undefined> {
    const { ceph, type } = await routeOf(this.target, disk);
    if (!ceph) return undefined;
    const volume = await this.writable(disk, type);
    this.opened.add(volume.id);
    return () => this.open(ceph, disk, volume);
  }

  private async directly(
    ceph: Ceph,
    disk: Disk,
    data: Data,
    type: string,
    filled?: Filled,
  ): Promise<Result> {
    const { say } = this.target;
    const volume = await this.writable(disk, type);
    const isFilled = filled?.version === data.sourceVersion && this.opened.has(volume.id);
    if (isFilled && data.version === data.sourceVersion)
      return { id: volume.id, proof: filled.proof };
    const file = await data.open();
    say(`${disk.name}: copying${isFilled ? " what the conversion has changed" : ""}`);
    const open = () => this.open(ceph, disk, volume);
    const copied = await copying(
      disk.name,
      () => copyToCeph(file, open, isFilled ? "overlay" : "all", progressOf(disk.name, say)),
      OTHERWISE,
    );
    sayKept(disk.name, say, copied);
    const what = isFilled
      ? "what the conversion has changed"
      : `the ${file.overlay ? "converted disk" : "file's data"}`;
    const proof = checked(`its volume has the checksums of ${what} (${amount(copied.proven)})`);
    return { id: volume.id, proof: joined(await data.confirm(), proof) };
  }

  /** As qcow2, which has no empty blocks. A volume from a raw image would be a clone, and depend on the image. */
  private async throughGlance(disk: Disk, data: Data, type: string): Promise<Result> {
    const { admin, say } = this.target;
    const seconds = secondsFor(disk.sizeGiB * GIB);
    let id = await this.begun(
      disk,
      (found) => !isDirect(found) && found.metadata[VERSION] === data.version,
    );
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
      await output(
        `${packed} differs from ${file.file}`,
        ["qemu-img", "compare", "-F", "qcow2", fileName(blockNode(file)), packed],
        seconds,
      );
      const image = await upload(admin, this.tenant, disk.id, packed, {
        name: `${MARK}-${disk.id}`,
        visibility: "private",
        disk_format: "qcow2",
        container_format: "bare",
      });
      fs.rmSync(packed);
      id = await this.create(disk, type, { id: image, version: data.version });
    }
    say(`${disk.name}: Cinder copies the image`);
    await this.available(disk, id, seconds);
    const proof = joined(
      await data.confirm(),
      checked("Glance's image had the checksum of its data"),
      unchecked("Cinder's copy of that image into the volume, which the import can't read"),
    );
    return { id, proof };
  }

  private async fill(disk: Disk, data: Data, filled?: Filled): Promise<Result> {
    const { ceph, type } = await routeOf(this.target, disk);
    if ("blank" in disk.from && data.version === data.sourceVersion) {
      await this.begun(disk, () => false);
      const { id } = await this.writable(disk, type);
      return { id, proof: checked("it is blank, as planned") };
    }
    if (data.fill) {
      const { id } = await this.writable(disk, type);
      this.target.say(`${disk.name}: copying`);
      return { id, proof: await data.fill(id) };
    }
    return ceph
      ? this.directly(ceph, disk, data, type, filled)
      : this.throughGlance(disk, data, type);
  }

  /** Creates and fills it, or goes on with that. @returns its id. */
  async ensure(disk: Disk, data: Data, filled?: Filled): Promise<string> {
    const { admin } = this.target;
    const found = await this.find(disk);
    if (found && isCopied(found)) {
      if (found.metadata[VERSION] !== data.version) refuseChanged(disk, found);
      return (await this.available(disk, found.id)).id;
    }
    const { id, proof } = await this.fill(disk, data, filled);
    await discardImages(admin, this.tenant, disk.id);
    await this.describe(id, disk);
    await admin.ask("POST", VOLUME, `/volumes/${id}/metadata`, {
      metadata: {
        ...recorded(proof),
        [VERSION]: data.version,
        [SOURCE]: data.sourceVersion,
        [COPIED]: ALL,
      },
    });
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
