import { z } from "zod";
import { integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const keystone = z
  .strictObject({
    processes: integer(1, 64, 2).describe(
      "Worker processes on each controller, 114 MB each. Default 2.",
    ),
    threads: integer(1, 64, 4).describe("Threads of each process. Default 4."),
    passwordHashRounds: integer(4, 16, 12).describe(
      "Bcrypt cost of password hashes. Default 12 (Keystone's own): 0.25 s of CPU each login.",
    ),
    fernet: z
      .strictObject({
        version: integer(1, 1000000, 1).describe(
          "Number of the current rotation of the token keys. Add 1 to rotate, never more. Default 1.",
        ),
        maxActiveKeys: integer(3, 100, 3).describe(
          "Keys kept. Tokens of maxActiveKeys - 2 earlier rotations stay valid. Default 3.",
        ),
      })
      .describe("The token keys.")
      .prefault({}),
  })
  .describe("The identity service.");

export const options = {
  blocks: { keystone: keystone.prefault({}) },
  secrets: {
    "keystone-admin": {
      kind: "password",
      meaning: "the cloud's admin user",
    },
    "keystone-credential": {
      kind: "fernet",
      meaning: "keys that encrypt stored credentials (EC2, TOTP)",
      per: "rotation",
    },
    "keystone-db": {
      kind: "password",
      meaning: "Keystone's database account",
    },
    "keystone-fernet": {
      kind: "fernet",
      meaning: "keys that tokens are encrypted with",
      per: "rotation",
    },
  },
  connections: (
    { limit },
    { keystone: { processes, threads } }: { keystone: z.output<typeof keystone> },
  ) => processes * Math.min(threads, limit),
} satisfies ServiceOptions;
