import { z } from "zod";
import { addressOrName, integer, oneLine } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const chosen = z.strictObject({
  project: oneLine.min(1).meta({ description: "The project's name.", examples: ["shop"] }),
  domain: oneLine.min(1).describe("The project's domain. Default Default.").default("Default"),
  name: oneLine
    .min(1)
    .describe("A server's name or id. Default: all of the project that no earlier entry names.")
    .optional(),
});

const secondSite = z
  .strictObject({
    address: addressOrName.meta({
      description: "The other cloud's public VIP. Both clouds need the same secret second-site.",
      examples: ["198.51.100.10"],
    }),
    servers: z
      .array(chosen)
      .describe(
        "The servers (VMs) to copy there, in the order in which a failover starts them. Default none: this cloud only receives.",
      )
      .default([]),
    everyMinutes: integer(1, 1440, 5).describe(
      "Minutes between two copies of a server. Default 5.",
    ),
    sendMiB: integer(1, 100_000, 100).describe(
      "MiB that all copies together send in a second, at most. Default 100.",
    ),
  })
  .describe("Copies of servers (VMs) in a second cloud, which can take them over.");

export const options = {
  blocks: { secondSite: secondSite.optional() },
  secrets: {
    "second-site": {
      kind: "password",
      meaning: "the secret that this cloud shares with its second site",
      given: "alone",
    },
  },
} satisfies ServiceOptions;
