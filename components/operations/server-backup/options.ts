import { z } from "zod";
import {
  flag,
  hostKey,
  integer,
  oneLine,
  pemFile,
  plainName,
  repository,
  text,
} from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const time = text(
  /^(?:[01]\d|2[0-3]):[0-5]\d$/,
  "is not a time of day",
  'write one such as "01:00"',
  (value) => value.replace(/^\d:/, "0$&").replace(/^(\d\d:\d\d):00$/, "$1"),
);

const kept = (unit: string, fallback: number) =>
  integer(0, 10_000, fallback).describe(
    `${unit} of which the last backup is kept. Default ${fallback}.`,
  );

const policy = z.strictObject({
  at: z
    .union([time, z.array(time).min(1).max(24)])
    .default("01:00")
    .describe(
      "When its backups begin each day, in the controllers' time zone. One time, or a list. Default 01:00.",
    ),
  keep: z
    .strictObject({
      daily: kept("Days", 7),
      weekly: kept("Weeks", 4),
      monthly: kept("Months", 12),
      yearly: kept("Years", 0),
    })
    .prefault({})
    .describe("Which backups are kept, besides all of the last two days."),
  default: flag(false).describe(
    "Whether servers and volumes get it unless they choose another. Default false.",
  ),
});

const serverBackups = z
  .strictObject({
    repository: repository.meta({
      description:
        "Where restic keeps them: `s3:HOST/BUCKET`, `sftp:USER@HOST:/FOLDER`, or a folder that all controllers mount.",
      examples: ["s3:s3.example.org/servers"],
    }),
    hostKey: hostKey.describe("For SFTP: the server's public host key.").optional(),
    accessKey: oneLine
      .min(1)
      .describe("For S3: the access key. Its secret key is the secret server-backup-bucket.")
      .optional(),
    authority: pemFile(
      "For S3: PEM file with the server's CA. Default: the CAs that the hosts trust.",
    ).optional(),
    policies: z
      .record(plainName(40), policy)
      .prefault({ nightly: { default: true } })
      .describe(
        "Schedules by name. A server, volume or project chooses one, or `none`, with its property `backup_policy`. Default: `nightly`, for all.",
      ),
    readMiB: integer(1, 100_000, 200).describe(
      "MiB that backups read from Ceph in a second, at most. Default 200.",
    ),
  })
  .describe("Encrypted backups of whole servers (VMs), and of volumes.");

export const options = {
  blocks: { serverBackups: serverBackups.optional() },
  secrets: {
    "server-backup": {
      kind: "password",
      meaning: "the password that encrypts the backups of servers",
      fixed: true,
    },
    "server-backup-bucket": {
      kind: "password",
      meaning: "the secret key of serverBackups.accessKey",
      given: "alone",
    },
  },
} satisfies ServiceOptions;
