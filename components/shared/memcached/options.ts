import { z } from "zod";
import { integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const memcached = z
  .strictObject({
    memoryMiB: integer(16, 65536, 64).describe(
      "MiB for cached items, on each controller. Default 64.",
    ),
    maxConnections: integer(64, 65536, 4096).describe("Connections at once. Default 4096."),
  })
  .describe("The cache.");

export const options = {
  blocks: { memcached: memcached.prefault({}) },
} satisfies ServiceOptions;
