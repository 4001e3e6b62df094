import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { pipeline } from "node:stream/promises";
import type { Json } from "../../../../components/access/openstack";
import { type Core, must, only, type Row } from "./core";
import { view } from "./views";

/** Glance and Cinder, with their data in files. */

export const imageFile = (cloud: Core, { id }: Row): string =>
  path.join(cloud.folder, "images", id);
export const volumeFile = (cloud: Core, { id }: Row): string =>
  path.join(cloud.folder, "volumes", `volume-${id}`);

export function emptyFile(file: string, gib: number): void {
  fs.writeFileSync(file, "");
  fs.truncateSync(file, gib * 2 ** 30);
}

export const addImage = (cloud: Core, fields: Json): Row =>
  cloud.add("images", {
    status: "queued",
    size: null,
    virtual_size: null,
    visibility: "shared",
    tags: [],
    min_disk: 0,
    min_ram: 0,
    os_hidden: false,
    os_hash_algo: null,
    os_hash_value: null,
    ...fields,
  });

function activate(cloud: Core, image: Row): void {
  const data = fs.readFileSync(imageFile(cloud, image));
  Object.assign(image, {
    status: "active",
    size: data.length,
    os_hash_algo: "sha512",
    os_hash_value: hash("sha512", data),
  });
}

/** As Nova and Cinder do it, in the background. */
export function imageFrom(cloud: Core, file: string, fields: Json, done: () => void): Row {
  const image = addImage(cloud, { container_format: "bare", ...fields });
  cloud.afterLook(image, () => {
    execFileSync("qemu-img", [
      "convert",
      "-f",
      "raw",
      "-O",
      String(image.disk_format),
      file,
      imageFile(cloud, image),
    ]);
    activate(cloud, image);
    done();
  });
  return image;
}

export function glance(cloud: Core): void {
  cloud.on("GET /image/v2/images", (call) =>
    cloud.page(
      call,
      "images",
      cloud.all("images", { owner: call.query.owner, os_hidden: call.query.os_hidden === "true" }),
    ),
  );
  cloud.on("GET /image/v2/info/usage", () => {
    must(cloud.minor > 90, 404, "The resource could not be found");
    return { usage: cloud.all("imageUsage")[0] ?? {} };
  });
  cloud.on("GET /image/v2/images/*", ({ ids: [id] }) => cloud.look("images", id));
  cloud.on("DELETE /image/v2/images/*", ({ ids: [id] }) => {
    cloud.drop("images", cloud.one("images", id));
  });
  cloud.on("POST /image/v2/images", ({ body, project }) => {
    for (const [key, value] of Object.entries(body)) {
      must(
        !/^(created_at|updated_at|status|checksum|size|virtual_size|direct_url|self|file|schema|stores|os_hash_.*|os_glance.*)$/.test(
          key,
        ),
        403,
        `Attribute '${key}' is read-only`,
      );
      must(
        typeof value === "string" || ["min_disk", "min_ram", "tags"].includes(key),
        400,
        `${key} is not of type 'string'`,
      );
    }
    return addImage(cloud, { owner: project, ...body });
  });
  cloud.on("PUT /image/v2/images/*/file", async ({ ids: [id], request }) => {
    const image = cloud.one("images", id);
    must(
      request.headers["content-type"] === "application/octet-stream",
      415,
      "Unsupported media type",
    );
    must(image.status === "queued", 409, "Image status transition is not allowed");
    await pipeline(request, fs.createWriteStream(imageFile(cloud, image)));
    activate(cloud, image);
  });
  cloud.on("GET /image/v2/images/*/file", async ({ ids: [id], request, response }) => {
    const image = cloud.one("images", id);
    must(!request.headers.range, 400, "Getting images randomly from this store is not supported");
    response.writeHead(200, { "Content-Length": Number(image.size) }).flushHeaders();
    // A test can cut one download.
    const end = Number(image.cutAt ?? Infinity);
    delete image.cutAt;
    await pipeline(
      fs.createReadStream(imageFile(cloud, image), { end, highWaterMark: 2 ** 20 }),
      response,
    );
    if (end < Infinity) request.socket.destroy();
  });
}

export function addVolume(cloud: Core, fields: Json): Row {
  const volume = cloud.add("volumes", {
    status: "available",
    description: null,
    bootable: "false",
    encrypted: false,
    attachments: [],
    metadata: {},
    updated_at: null,
    volume_type: "ceph",
    "os-vol-host-attr:host": "ctl1@ceph#ceph",
    "os-vol-mig-status-attr:name_id": null,
    ...fields,
  });
  emptyFile(volumeFile(cloud, volume), Number(volume.size));
  return volume;
}

export function cinder(cloud: Core): void {
  for (const [name, backend] of [
    ["ceph", "ceph"],
    ["nfs", "nfs"],
    ["encrypted", "ceph"],
  ])
    cloud.add("types", { name, extra_specs: { volume_backend_name: backend } });
  cloud.on("GET /volume/scheduler-stats/get_pools", () => ({
    pools: [{ name: "ctl1@ceph#ceph", capabilities: { storage_protocol: "ceph" } }],
  }));
  cloud.on("GET /volume/types", () => ({ volume_types: cloud.all("types") }));
  cloud.on("GET /volume/types/default", () => ({ volume_type: cloud.all("types")[0] }));
  cloud.on("GET /volume/types/*/encryption", ({ ids: [id] }) =>
    cloud.one("types", id).name === "encrypted" ? { provider: "luks" } : {},
  );
  cloud.on("GET /volume/volumes/detail", (call) =>
    cloud.page(
      call,
      "volumes",
      cloud
        .all("volumes", {
          project_id: call.isAdmin && call.query.all_tenants ? call.query.project_id : call.project,
        })
        .map((each) => view("volumes", each)),
    ),
  );
  cloud.on("GET /volume/volumes/*", ({ ids: [id] }) => ({
    volume: view("volumes", cloud.look("volumes", id)),
  }));
  cloud.on("POST /volume/volumes", ({ body, project }) => {
    const { imageRef, source_volid, volume_type, ...fields } = only(
      body,
      "volume",
      "name description size! volume_type metadata imageRef source_volid",
    );
    const type = cloud.one("types", { id: volume_type });
    const [image, source] = [
      imageRef
        ? cloud.one("images", { id: imageRef, owner: project, status: "active" })
        : undefined,
      source_volid ? cloud.one("volumes", { id: source_volid }) : undefined,
    ];
    const volume = addVolume(cloud, {
      ...fields,
      project_id: project,
      status: "creating",
      volume_type: type.name,
      "os-vol-host-attr:host": null,
    });
    cloud.afterLook(volume, () => {
      // That driver clones only what is available.
      if (source?.volume_type === "nfs" && source.status === "in-use") {
        volume.status = "error";
        return;
      }
      const from = image
        ? ["-f", String(image.disk_format), imageFile(cloud, image)]
        : source && ["-f", "raw", volumeFile(cloud, source)];
      if (from)
        execFileSync("qemu-img", [
          "convert",
          "-n",
          "--target-is-zero",
          "-O",
          "raw",
          ...from,
          volumeFile(cloud, volume),
        ]);
      const backend = String((type.extra_specs as Json).volume_backend_name);
      Object.assign(volume, {
        status: "available",
        bootable: String(Boolean(image)),
        encrypted: type.name === "encrypted",
        "os-vol-host-attr:host": `ctl1@${backend}#${backend}`,
      });
    });
    return { volume };
  });
  cloud.on("DELETE /volume/volumes/*", ({ ids: [id] }) => {
    const volume = cloud.one("volumes", id);
    const { status } = volume;
    cloud.settle();
    must(
      status === "available" || status === "error",
      400,
      "Volume status must be available or error",
    );
    volume.status = "deleting";
    cloud.afterLook(volume, () => {
      cloud.drop("volumes", volume);
    });
  });
  cloud.on("POST /volume/volumes/*/metadata", ({ body, ids: [id] }) => {
    must(
      Object.values(body.metadata as Json).every((each) => typeof each === "string"),
      400,
      "is not of type 'string'",
    );
    Object.assign(cloud.one("volumes", id).metadata as Json, body.metadata);
  });
  cloud.on("POST /volume/volumes/*/action", ({ body, ids: [id], project }) => {
    const [volume, [action]] = [cloud.one("volumes", id), Object.keys(body) as [string]];
    if (action === "os-set_bootable")
      return void (volume.bootable = String(only(body, action, "bootable!").bootable));
    if (action === "os-set_image_metadata")
      return (volume.volume_image_metadata = {
        ...(volume.volume_image_metadata as Json),
        ...(only(body, action, "metadata!").metadata as Json),
      });
    const { disk_format, image_name: name } = only(
      body,
      "os-volume_upload_image",
      "image_name! force disk_format container_format",
    );
    must(volume.status === "available", 400, "Volume status must be available");
    volume.status = "uploading";
    const image = imageFrom(
      cloud,
      volumeFile(cloud, volume),
      { name, disk_format, owner: project },
      () => (volume.status = "available"),
    );
    return { [action]: { image_id: image.id } };
  });
}
