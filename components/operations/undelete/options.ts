import { z } from "zod";
import { integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const undelete = z
  .strictObject({
    keepHours: integer(0, 720, 24).describe(
      "Hours for which `./cloud undelete` can bring back a deleted volume, or the disks of a deleted server. With 0, Ceph keeps none. Default 24.",
    ),
    fullPercent: integer(10, 85, 65).describe(
      "While Ceph is fuller than this, deleted disks go earlier: first the oldest of the project that has most. Default 65.",
    ),
  })
  .describe("How long Ceph keeps deleted disks.");

export const options = {
  blocks: { undelete: undelete.prefault({}) },
} satisfies ServiceOptions;
