import { z } from "zod";
import { hostKey, integer, oneLine, pemFile, repository, text } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const backup = z
  .strictObject({
    repository: repository.meta({
      description:
        "Where restic keeps the backups: `s3:HOST/BUCKET`, `sftp:USER@HOST:/FOLDER`, or a folder that all controllers mount.",
      examples: ["sftp:backup@vault.example.org:/srv/cloud"],
    }),
    hostKey: hostKey.describe("For SFTP: the server's public host key.").optional(),
    accessKey: oneLine
      .min(1)
      .describe("For S3: the access key. Its secret key is the secret backup-bucket.")
      .optional(),
    authority: pemFile(
      "For S3: PEM file with the server's CA. Default: the CAs that the hosts trust.",
    ).optional(),
    everyHours: integer(1, 24, 1).describe(
      "Hours between two backups. All of the last two days are kept. Default 1.",
    ),
    keepDays: integer(1, 3650, 14).describe("Days of which the last backup is kept. Default 14."),
    keepWeeks: integer(0, 520, 8).describe("Weeks of which the last backup is kept. Default 8."),
    restore: z
      .strictObject({
        id: text(
          /^[0-9a-f]{64}$/,
          "is not the whole id of a backup",
          "let ./cloud restore set it",
        ).describe("The backup."),
        rebuild: integer(2, 1000).describe(
          "The restore applies only while all controllers have this `rebuild`.",
        ),
      })
      .describe("`./cloud restore` sets it: reinstalled controllers begin with this backup.")
      .optional(),
  })
  .describe("Encrypted backups of the control plane, or the word `none`.");

export const options = {
  blocks: { backup: backup.optional() },
  secrets: {
    backup: { kind: "password", meaning: "the password that encrypts the backups", fixed: true },
    "backup-bucket": {
      kind: "password",
      meaning: "the secret key of backup.accessKey",
      given: "alone",
    },
    "backup-ssh": {
      kind: "ssh",
      meaning: "key that controllers reach the backups' SFTP server with",
    },
    "ceph-backup": { kind: "cephx", meaning: "reads Ceph's keys and maps for a backup" },
  },
} satisfies ServiceOptions;
