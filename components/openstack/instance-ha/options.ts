import { z } from "zod";
import { flag } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const instanceHa = z
  .strictObject({
    enabled: flag(true).describe(
      "Whether the cloud switches a dead compute host off through its BMC, and starts its servers (VMs) on other hosts. Default true.",
    ),
  })
  .describe("Evacuation of dead compute hosts.");

export const options = {
  blocks: { instanceHa: instanceHa.prefault({}) },
} satisfies ServiceOptions;
