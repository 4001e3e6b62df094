import * as openstack from "@pulumi/openstack";
import type * as pulumi from "@pulumi/pulumi";
import type { Journal } from "../core/journal";

/** Before version 0.4, the test image was three images. */
const PARTS = [
  { name: "test-kernel", containerFormat: "aki", diskFormat: "aki" },
  { name: "test-ramdisk", containerFormat: "ari", diskFormat: "ari" },
  { name: "test", containerFormat: "bare", diskFormat: "raw" },
] as const;

/**
 * Keeps those images in a cloud that has them. Their servers boot from the kernel, and Glance refuses to delete a disk that has clones
 * in Ceph.
 * @returns undefined for any other cloud.
 */
export function formerTestImages(
  journal: Journal,
  options: pulumi.CustomResourceOptions,
): pulumi.CustomResource[] | undefined {
  if (!PARTS.every(({ name }) => journal.has(`content-image-${name}`))) return undefined;
  const kept = { ...options, ignoreChanges: ["localFilePath", "properties"] };
  return PARTS.map(
    (part) =>
      new openstack.images.Image(
        `content-image-${part.name}`,
        { ...part, visibility: "public" },
        kept,
      ),
  );
}
