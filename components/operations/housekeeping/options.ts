import { z } from "zod";
import { integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const housekeeping = z
  .strictObject({
    keepDeletedDays: integer(1, 36500, 90).describe(
      "Days for which the databases remember deleted servers, volumes, images and stacks. Nova's own usage reports end there, but not `./cloud usage`. Default 90. A cloud from before 0.5.0 keeps all until you set it.",
    ),
    logFileMiB: integer(1, 10240, 100).describe(
      "A log file of this size is rotated within the hour. Default 100.",
    ),
  })
  .describe("What keeps databases and disks from filling up.");

export const options = {
  blocks: { housekeeping: housekeeping.prefault({}) },
} satisfies ServiceOptions;
