import { z } from "zod";
import { integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const horizon = z
  .strictObject({
    processes: integer(1, 64, 1).describe("Processes on each controller, 150 MB each. Default 1."),
    threads: integer(1, 64, 4).describe("Threads of each process. Default 4."),
    sessionMinutes: integer(5, 10080, 60).describe(
      "Minutes until a login ends. Above 60, all tokens last that long. Default 60.",
    ),
  })
  .describe("The dashboard.");

export const options = {
  blocks: { horizon: horizon.prefault({}) },
  secrets: {
    horizon: {
      kind: "password",
      meaning: "key that the dashboard's cookies are signed with",
      length: 64,
    },
    "horizon-db": {
      kind: "password",
      meaning: "Horizon's database account",
    },
  },
  // Django opens one for each request and closes it after.
  connections: (_, { horizon: { processes, threads } }: { horizon: z.output<typeof horizon> }) =>
    processes * threads,
} satisfies ServiceOptions;
