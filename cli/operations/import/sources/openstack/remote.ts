import { ApiError, type OpenStack } from "../../../../../components/access/openstack";
import {
  API_SECONDS,
  type ApiImage,
  COMPUTE,
  discard,
  getImage,
  getServer,
  getVolume,
  ifThere,
  IMAGE,
  imagesOf,
  MARK,
  type Named,
  reaches,
  VOLUME,
  volumesOf,
} from "../../api";
import type { Remote } from "../../download";
import { type Disk, FORMATS, type From, type Image } from "../../plan";
import { GIB, secondsFor } from "../../tools";
import { type RemoteSource, SHUTDOWN_SECONDS } from "../remote";
import { logIn, type Origin } from "./login";

/** Glance is the only API that hands out data. So each disk becomes an image for a while, in the administrator's project. */

const placeOf = ({ from }: Disk | Image): Extract<From, { kind: string }> =>
  from as Extract<From, { kind: string }>;
const prefixOf = ({ id }: Disk | Image): string => `${MARK}-${id}@`;

function remoteOf(api: OpenStack, image: ApiImage, format: Remote["format"]): Remote {
  const { id, os_hash_algo: algorithm, os_hash_value: hash, size } = image;
  const read: Remote["read"] = async (offset) => {
    try {
      const data = await api.imageData(id, offset > 0 ? { Range: `bytes=${offset}-` } : {});
      return { data, start: data.statusCode === 206 ? offset : 0 };
    } catch (error) {
      // Glance can't skip in an image that is in Ceph.
      if (offset > 0 && error instanceof ApiError && error.status === 400) return read(0);
      throw error;
    }
  };
  return { format, bytes: size!, checksum: hash ? `${algorithm!}:${hash}` : undefined, read };
}

/** Removes the temporary volumes and images of a disk, except an image that is complete under that name. */
async function tidy(api: OpenStack, disk: Disk, keep?: string): Promise<ApiImage | undefined> {
  const isOurs = ({ name }: { name: string | null }): boolean =>
    name?.startsWith(prefixOf(disk)) === true;
  const seconds = secondsFor(disk.sizeGiB * GIB);
  // Each waits for the work that an interrupted command has left running.
  if (placeOf(disk).kind === "server")
    await reaches(`the server of ${disk.name}`, ["SHUTOFF"], seconds, () =>
      getServer(api, placeOf(disk).id),
    );
  else
    for (const { id } of (await volumesOf(api, api.projectId)).filter(isOurs))
      await discard(api, VOLUME, `/volumes/${id}`, seconds);
  const images = (await imagesOf(api, api.projectId)).filter(isOurs);
  const kept = images.find(({ name, status }) => name === keep && status === "active");
  for (const { id } of images.filter((each) => each !== kept))
    await discard(api, IMAGE, `/v2/images/${id}`, seconds);
  return kept;
}

async function imageOf(api: OpenStack, disk: Disk, name: string): Promise<ApiImage> {
  const { id, kind } = placeOf(disk);
  const seconds = secondsFor(disk.sizeGiB * GIB);
  let image: string;
  if (kind === "server") {
    image = await api.post<string>(COMPUTE, `/servers/${id}/action`, "image_id", {
      createImage: { name },
    });
  } else {
    // Cinder uploads no attached volume, and detaching it would spoil the way back.
    const { size } = await getVolume(api, id);
    const clone = await api.post<Named>(VOLUME, "/volumes", "volume", {
      volume: { name, size, source_volid: id },
    });
    await reaches(`the clone of ${disk.name}`, ["available"], seconds, () =>
      getVolume(api, clone.id),
    );
    // qcow2 leaves out the empty blocks.
    const upload = {
      "os-volume_upload_image": {
        image_name: name,
        disk_format: "qcow2",
        container_format: "bare",
      },
    };
    image = (
      await api.post<{ image_id: string }>(
        VOLUME,
        `/volumes/${clone.id}/action`,
        "os-volume_upload_image",
        upload,
      )
    ).image_id;
  }
  return reaches(`the image of ${disk.name}`, ["active"], seconds, () => getImage(api, image));
}

export async function openStackRemote(origin: Origin): Promise<RemoteSource> {
  const api = await logIn(origin);

  function expect(
    name: string,
    found: { status: string } | undefined,
    ...states: readonly string[]
  ): void {
    if (!states.includes(found?.status ?? ""))
      throw new Error(
        `expected ${name} ${states.join(" or ")} in ${origin.cloud}, got ${found?.status ?? "none"}. Fix: correct that, or write the plan again`,
      );
  }

  async function checkItem(item: Disk | Image, server?: string): Promise<void> {
    const { id, kind } = placeOf(item);
    if (kind === "image") expect(item.name, await ifThere(getImage(api, id)), "active");
    if (kind !== "volume") return;
    const volume = await ifThere(getVolume(api, id));
    const isOwn =
      server !== undefined && volume?.attachments.every(({ server_id }) => server_id === server);
    expect(item.name, volume, "available", ...(isOwn ? ["in-use"] : []));
  }

  return {
    async check(servers, others) {
      for (const { disks, id, name } of servers) {
        expect(name, await ifThere(getServer(api, id)), "ACTIVE", "SHUTOFF");
        for (const disk of disks) await checkItem(disk, id);
      }
      for (const item of others) await checkItem(item);
    },
    async stop({ disks, id, name }, say) {
      const look = () => getServer(api, id);
      const seconds = secondsFor(disks[0]!.sizeGiB * GIB);
      if (
        (await reaches(name, ["ACTIVE", "SHUTOFF"], Math.max(seconds, API_SECONDS), look))
          .status === "SHUTOFF"
      )
        return;
      say(`${name}: shutting down in ${origin.cloud}`);
      await api.ask("POST", COMPUTE, `/servers/${id}/action`, { "os-stop": null });
      await reaches(name, ["SHUTOFF"], SHUTDOWN_SECONDS, look);
    },
    async version(item, server) {
      const { id, kind } = placeOf(item);
      if (kind === "image") return id;
      if (!server) return String((await getVolume(api, id)).updated_at);
      const path = `/servers/${server.id}/os-instance-actions`;
      const actions = await api.get<Record<"action" | "request_id", string>[]>(
        COMPUTE,
        path,
        "instanceActions",
      );
      // The newest is first. These are what a start or a change of its disks leaves.
      return (
        actions.find(({ action }) =>
          /start|stop|reboot|rebuild|rescue|shelve|volume|^create$/.test(action),
        )?.request_id ?? ""
      );
    },
    async offer(item, version) {
      if (!("sizeGiB" in item)) return remoteOf(api, await getImage(api, placeOf(item).id), "raw");
      const name = prefixOf(item) + version;
      const image = (await tidy(api, item, name)) ?? (await imageOf(api, item, name));
      const format = FORMATS.find((each) => each === image.disk_format);
      if (!format)
        throw new Error(
          `${item.name}: expected a qcow2 or raw snapshot, got ${image.disk_format}. Fix: set Nova's snapshot_image_format in ${origin.cloud}`,
        );
      return remoteOf(api, image, format);
    },
    async release(item) {
      if ("sizeGiB" in item) await tidy(api, item);
    },
  };
}
