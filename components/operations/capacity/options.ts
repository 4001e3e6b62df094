import { z } from "zod";
import { flag, integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const capacity = z
  .strictObject({
    spareHosts: integer(0, 10, 1).describe(
      "Nova refuses a server if the others would find no room after the loss of so many compute hosts, or of one of two rooms. With 0, it fills all hosts. Default 1, or 0 for a cloud that was created without this option.",
    ),
    balance: flag(false).describe(
      "Whether the cloud migrates servers by itself to even out its hosts, as `./cloud balance --apply` does. Default false.",
    ),
  })
  .describe("Room for a failure, and balancing.");

export const options = {
  blocks: { capacity: capacity.prefault({}) },
  // Each question opens one, and closes it.
  connections: () => 0,
  secrets: {
    "capacity-db": {
      kind: "password",
      meaning: "the database account that reads where servers are",
    },
  },
} satisfies ServiceOptions;
