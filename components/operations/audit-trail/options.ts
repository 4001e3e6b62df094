import { z } from "zod";
import { flag, integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const audit = z
  .strictObject({
    enabled: flag(true).describe("Whether the cloud records them. Default true."),
    keepDays: integer(1, 36500, 366).describe(
      "Days for which the trail keeps a change. Default 366.",
    ),
    keepMiB: integer(1, 1_000_000, 2048).describe(
      "Its size in the database, at about 1,000 changes for each MiB. Beyond it, the busiest project loses its oldest. Default 2048.",
    ),
  })
  .describe("The audit trail: the changes that users make through the APIs.");

export const options = {
  blocks: { audit: audit.prefault({}) },
} satisfies ServiceOptions;
