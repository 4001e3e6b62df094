import type { Disk } from "./plan";

/** Glance's limits, which no API tells. */

/** Its default. */
export const IMAGE_SIZE_CAP_GIB = 1024;

/** A qcow2 image has only the blocks that are in use. Only the plan's reader can know how many those are. */
export function checkImageSize(
  { fitsGlance, name, sizeGiB }: Disk,
  limitGiB: number,
  limit: string,
): void {
  if (!fitsGlance && sizeGiB >= limitGiB)
    throw new Error(
      `${name}: its ${sizeGiB} GiB go through an image, and ${limit} allows ${limitGiB} GiB by default. Fix: raise that limit unless the disk has less data, and then set fitsGlance: true for the disk in the plan`,
    );
}
