import type { Json, OpenStack } from "../../components/access/openstack";
import { printable, some } from "../../components/util/text";
import {
  API_SECONDS,
  getVolume,
  ifThere,
  type Named,
  reaches,
  VOLUME,
  volumesOf,
} from "../import/api";
import { hardware } from "../import/sources/openstack/hardware";
import { joinProject } from "../import/target/projects";
import { GIB } from "../import/tools";
import type { ControllerProgram } from "../operations/on-controller";
import { withoutTime } from "./recorded";

/** Brings a deleted disk back, as a new volume. */

/** As scripts/lib/patches/keep_deleted.py has noted it. */
export interface Deleted {
  readonly id: string;
  readonly name: string;
  readonly project: string;
  readonly bootable: boolean;
  readonly properties: Json;
  /** If it was Nova's own disk. */
  readonly server?: Named;
  readonly volume?: {
    description: string | null;
    metadata: Record<string, string>;
    size: number;
    volume_type: string;
  };
  readonly pool: string;
  readonly image: string;
  readonly bytes: number;
  /** Seconds since 1970. */
  readonly time: number;
  readonly until: number;
}

/** A server stands for its own disks. Of one that was rebuilt several times, they are those of the last time. */
export function pickDeleted(all: readonly Deleted[], names: readonly string[]): Deleted[] {
  const picked = names.flatMap((name) => {
    const found = all.filter((each) =>
      [each.id, each.name, each.server?.id, each.server?.name].includes(name),
    );
    const ids = [...new Set(found.map(({ id, server }) => server?.id ?? id))];
    if (ids.length === 1) return found;
    const fix =
      ids.length > 0
        ? `give its id: ${some(ids)}`
        : "see ./cloud undelete, and ./cloud server-backup list";
    throw new Error(
      printable(`expected one deleted server or volume ${name}, got ${ids.length}. Fix: ${fix}`),
    );
  });
  return [...new Map(picked.map((each) => [each.id, each])).values()];
}

/** Properties of the new volume, with the deleted image's name. */
const [UNFINISHED, FROM] = ["openstack-ha-undeleting", "undeleted_from"];

/** Or goes on with that. @returns the volume's id. */
export async function bringBack(
  admin: OpenStack,
  program: ControllerProgram,
  disk: Deleted,
  project: string,
): Promise<string> {
  const { bootable, bytes, image, name, pool, properties, volume } = disk;
  const there = await volumesOf(admin, project);
  const done = there.find(({ metadata }) => metadata[FROM] === image);
  if (done) return done.id;
  const create = async (): Promise<Named> => {
    const hasType =
      volume && (await ifThere(admin.ask("GET", VOLUME, `/types/${volume.volume_type}`)));
    const body = {
      size: Math.ceil(bytes / GIB),
      ...volume,
      name: `${name.slice(0, 240)} (unfinished)`,
    };
    return (await joinProject(admin, { id: project })).post(VOLUME, "/volumes", "volume", {
      volume: {
        ...body,
        volume_type: hasType && volume.volume_type,
        metadata: { [UNFINISHED]: image },
      },
    });
  };
  const { id } = there.find(({ metadata }) => metadata[UNFINISHED] === image) ?? (await create());
  const act = (body: Json): Promise<Json> =>
    admin.ask("POST", VOLUME, `/volumes/${id}/action`, body);
  const { status } = await reaches(name, ["available", "attaching"], API_SECONDS, () =>
    getVolume(admin, id),
  );
  // No user attaches it meanwhile.
  if (status === "available") await act({ "os-reserve": {} });
  await program.run(["copy", pool, image, id], undefined, console.log);
  await act({ "os-set_bootable": { bootable } });
  if (Object.keys(hardware(properties)).length > 0)
    await act({ "os-set_image_metadata": { metadata: hardware(properties) } });
  await act({ "os-unreserve": {} });
  const metadata = withoutTime(volume?.metadata ?? {});
  await admin.ask("PUT", VOLUME, `/volumes/${id}`, {
    volume: { name, metadata: { ...metadata, [FROM]: image } },
  });
  return id;
}
