import { z } from "zod";
import { flag, integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const instanceHa = z
  .strictObject({
    enabled: flag(true).describe(
      "Whether the cloud switches a dead compute host off through its BMC, and starts its servers (VMs) on other hosts. Default true.",
    ),
    silentSeconds: integer(8, 3600, 60).describe(
      "Seconds without an answer after which a compute host counts as dead. Default 60, like Nova's service_down_time.",
    ),
  })
  .describe("Evacuation of dead compute hosts.");

export const options = {
  blocks: { instanceHa: instanceHa.prefault({}) },
} satisfies ServiceOptions;
