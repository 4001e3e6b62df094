import type { Guests } from "../../../components/access/guests";
import type { Json, Thing } from "../../../components/access/openstack";
import { keptServer, moveTo, tenant } from "../../support/kept";
import { printed } from "../../support/lab";
import { site, until } from "./lab";

/** What users do between a backup and the loss of the controllers. */

export interface History {
  readonly servers: Record<"deleted" | "shelved" | "young", string>;
  readonly volumes: Record<"attached" | "detached" | "grown" | "root" | "young", string>;
  readonly image: string;
  readonly snapshot: string;
}

export const act = async (server: string, action: Json): Promise<Json> =>
  (await site.admin()).ask("POST", "compute", `/servers/${server}/action`, action);

export const extend = async (volume: string, sizeGiB: number): Promise<Json> =>
  (await site.admin()).ask("POST", "volumev3", `/volumes/${volume}/action`, {
    "os-extend": { new_size: sizeGiB },
  });

/** A server whose deletion takes a volume with it. */
export async function bootWith(
  guests: Guests,
  host: string,
  volume: string,
  use: "data" | "root",
): Promise<string> {
  const mapping = {
    boot_index: use === "root" ? 0 : -1,
    delete_on_termination: true,
    destination_type: "volume",
    source_type: "volume",
    uuid: volume,
  };
  const request = await guests.request(`launched-${use}`);
  const disk = {
    ...mapping,
    boot_index: 0,
    destination_type: "local",
    source_type: "image",
    uuid: request.imageRef,
  };
  const disks =
    use === "root"
      ? { block_device_mapping_v2: [mapping], imageRef: "" }
      : { block_device_mapping_v2: [disk, mapping] };
  const { id } = await (
    await site.admin()
  ).post<Thing>("compute", "/servers", "server", { server: { ...request, ...disks, host } });
  await guests.isActive(id);
  return id;
}

/** @param backUp Runs between the older things and what happens to them. */
export async function makeHistory(backUp: () => Promise<void>): Promise<History> {
  const [api, guests] = [await site.admin(), await tenant(site)];
  const reaches = (id: string, status: string): Promise<boolean> =>
    until(
      `server ${id} ${status}`,
      async () => (await api.get<Json>("compute", `/servers/${id}`, "server")).status === status,
      300,
    );
  const kept = await keptServer(site, guests);
  await moveTo(site, kept, "cmp1");
  await guests.prepare();
  const { imageRef } = await guests.request("any");
  const { id: root } = await api.post<Thing>("volumev3", "/volumes", "volume", {
    volume: { imageRef, size: 1 },
  });
  const [attached, detached, grown] = await Promise.all([
    guests.volume("attached"),
    guests.volume("detached"),
    guests.volume("grown"),
    guests.volumeIs(root, "available"),
  ]);
  const [shelved, deleted] = await Promise.all([
    bootWith(guests, "ctl2", root, "root"),
    bootWith(guests, "cmp2", detached, "data"),
  ]);

  await backUp();

  await extend(grown, 3);
  await guests.volumeIs(grown, "available");
  await act(shelved, { shelve: null });
  await moveTo(site, kept, "cmp2");
  await guests.attach(kept, attached);
  const young = await guests.volume("young");
  const { id: snapshot } = await api.post<Thing>("volumev3", "/snapshots", "snapshot", {
    snapshot: { volume_id: grown },
  });
  const servers = { deleted, shelved, young: await bootWith(guests, "cmp2", young, "data") };
  await guests.detach({ id: deleted, name: "deleted", floating: "" }, detached);
  await api.removeAll("compute", "/servers", "servers", ({ id }) => id === deleted);
  await reaches(shelved, "SHELVED_OFFLOADED");
  // From then on, it doesn't write to its disk.
  await until(
    "the end of the young server's boot",
    async () =>
      String((await act(servers.young, { "os-getConsoleOutput": {} })).output).includes(
        "guest: ready",
      ),
    300,
  );
  const volumes = { attached, detached, grown, root, young };
  return { image: await upload(), servers, snapshot, volumes };
}

export const IMAGE_DATA = "young".repeat(1024);

async function upload(): Promise<string> {
  const api = await site.admin();
  const record = { container_format: "bare", disk_format: "raw", name: "young" };
  const id = String((await api.ask("POST", "image", "/v2/images", record)).id);
  const { ok, status } = await fetch(`${api.endpoint("image")}/v2/images/${id}/file`, {
    body: IMAGE_DATA,
    headers: { "Content-Type": "application/octet-stream", "X-Auth-Token": api.header },
    method: "PUT",
  });
  if (!ok) throw new Error(`expected an uploaded image, got HTTP ${status}`);
  return id;
}

/** Writes random bytes to the end of these images of Ceph, where a cut would take them. */
export async function fill(images: readonly string[]): Promise<void> {
  await site.on(
    "ctl1",
    `python3 - ${images.join(" ")}`,
    `import os, sys, rados, rbd
with rados.Rados(conffile="") as cluster:
    for pool, name in (each.split("/") for each in sys.argv[1:]):
        with cluster.open_ioctx(pool) as context, rbd.Image(context, name) as image:
            image.write(os.urandom(2**20), image.size() - 2**20)`,
  );
}

export async function checksums(images: readonly string[]): Promise<string[]> {
  const each = 'rbd export --no-progress "$image" - | cksum';
  const script = `for image in ${images.join(" ")}; do ${each}; done`;
  return (await site.on("ctl1", "bash -e -o pipefail", script)).split("\n");
}

export const repair = (): Promise<string> => printed("restore --repair --yes");
