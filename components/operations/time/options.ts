import { z } from "zod";
import { dnsName, flag } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const time = z
  .strictObject({
    enabled: flag(false).describe(
      "Whether chrony replaces the hosts' own time service. Default false, and true in what `init` writes outside a lab.",
    ),
    servers: z
      .array(dnsName)
      .describe(
        "NTP servers for the controllers, which serve the other hosts. Without any, they use Debian's pool. Default none.",
      )
      .default([]),
  })
  .describe("The time service.");

export const options = { blocks: { time: time.prefault({}) } } satisfies ServiceOptions;
