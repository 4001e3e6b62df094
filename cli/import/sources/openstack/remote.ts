import { ApiError, type OpenStack } from "../../../../components/access/openstack";
import {
  actionsOf,
  type ApiImage,
  COMPUTE,
  discard,
  getImage,
  getServer,
  getVolume,
  IMAGE,
  imagesOf,
  reaches,
  VOLUME,
  volumesOf,
} from "../../api";
import type { Remote } from "../../download";
import { type Disk, FORMATS } from "../../plan";
import { GIB, type Say, secondsFor } from "../../tools";
import type { RemoteSource } from "../remote";
import { cephSource } from "./ceph";
import { checkOldCloud } from "./check";
import { cloneOf, placeOf, prefixOf } from "./copies";
import { logIn, type Origin } from "./login";
import { shutDown } from "./shutdown";

/** Glance is the only API that hands out data. So each disk becomes an image for a while, in the administrator's project. */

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
    const clone = await cloneOf(api, disk, name);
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
        `/volumes/${clone}/action`,
        "os-volume_upload_image",
        upload,
      )
    ).image_id;
  }
  return reaches(`the image of ${disk.name}`, ["active"], seconds, () => getImage(api, image));
}

export async function openStackRemote(origin: Origin, say: Say): Promise<RemoteSource> {
  const api = await logIn(origin);
  const ceph = cephSource(api, origin.ceph);

  const old = {
    api,
    cloud: origin.cloud,
    say,
    isOffered: async (disk: Disk) => !(await ceph.live(disk)),
  };

  return {
    ...ceph,
    check: (servers, others) => checkOldCloud(old, servers, others),
    stop: (server) => shutDown(api, origin.cloud, server, say),
    async version(item, server) {
      const { id, kind } = placeOf(item);
      if (kind === "image") return id;
      if (!server) {
        const { attachments, updated_at } = await getVolume(api, id);
        if (attachments.length === 0) return String(updated_at);
        throw new Error(
          `${item.name} is attached to a server in ${origin.cloud} now. Fix: detach it, or write the plan again`,
        );
      }
      // These are what a start or a change of its disks leaves.
      return (
        (await actionsOf(api, server.id)).find(({ action }) =>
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
