import * as fs from "node:fs";
import type { Json, OpenStack } from "../../../components/access/openstack";
import { API_SECONDS, type ApiImage, discard, getImage, IMAGE, imagesOf, reaches } from "../api";
import { hasChecksum } from "../disk";
import type { Image } from "../plan";
import { checked, joined, report } from "../proof";
import type { Source } from "../source";
import { MIB } from "../tools";
import { marked, refuse, type Target, type Tenant } from "./target";

/** An image's mark is a tag. Users' snapshots would inherit a property. */

/** Deletes the images that an interrupted upload has left under this mark. */
export async function discardImages(admin: OpenStack, { id }: Tenant, mark: string): Promise<void> {
  for (const image of (await imagesOf(admin, id)).filter((each) =>
    each.tags.includes(marked(mark)),
  ))
    await discard(admin, IMAGE, `/v2/images/${image.id}`);
}

/** Glance takes an image only in one piece. @returns its id. */
export async function upload(
  admin: OpenStack,
  tenant: Tenant,
  mark: string,
  file: string,
  fields: Json & { readonly tags?: readonly string[] },
): Promise<string> {
  await discardImages(admin, tenant, mark);
  const { id } = (await admin.ask("POST", IMAGE, "/v2/images", {
    ...fields,
    owner: tenant.id,
    tags: [...(fields.tags ?? []), marked(mark)],
  })) as ApiImage;
  const headers = {
    "Content-Type": "application/octet-stream",
    "Content-Length": String(fs.statSync(file).size),
  };
  (await admin.imageData(id, headers, fs.createReadStream(file, { highWaterMark: MIB }))).resume();
  const { os_hash_algo: algorithm, os_hash_value: hash } = await reaches(
    `the image ${id}`,
    ["active"],
    API_SECONDS,
    () => getImage(admin, id),
  );
  if (!hash || !(await hasChecksum({ file }, `${algorithm!}:${hash}`))) {
    await discard(admin, IMAGE, `/v2/images/${id}`);
    refuse(file, "Glance's image doesn't have its checksum", "run the command again");
  }
  return id;
}

export const hasImage = (there: readonly ApiImage[], { id }: Image): boolean =>
  there.some((each) => each.tags.includes(marked(id)) && each.status === "active");

export async function importImage(
  { admin, say }: Target,
  source: Source,
  tenant: Tenant,
  image: Image,
): Promise<void> {
  const {
    containerFormat,
    diskFormat,
    id,
    minDiskGiB,
    minRamMiB,
    name,
    properties,
    tags,
    visibility,
  } = image;
  const data = await source.data(image);
  const { file } = await data.open();
  const proof = await data.confirm();
  say(`${name}: uploading`);
  await upload(admin, tenant, id, file, {
    ...properties,
    name,
    tags,
    visibility,
    disk_format: diskFormat,
    container_format: containerFormat,
    min_disk: minDiskGiB,
    min_ram: minRamMiB,
  });
  report(say, name, joined(proof, checked("Glance's image has the checksum of its file")));
  source.forget(image);
}
