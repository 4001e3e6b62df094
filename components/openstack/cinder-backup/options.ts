import { z } from "zod";
import { BACKUPS_IN_CEPH, cephUser, label, text, urlWith } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const ceph = z.strictObject({
  pool: label("pool name")
    .describe("It has to exist. Default backups.")
    .default(BACKUPS_IN_CEPH.pool),
  user: cephUser
    .describe(
      "Its key is the secret ceph-cinder-backup, unless it is Cinder's user. Default cinder-backup.",
    )
    .default(BACKUPS_IN_CEPH.user),
});

const nfs = z.strictObject({
  share: text(
    /^[\w.-]+:\/[\w./-]*$/,
    "is not a share of NFS",
    "write server and folder, such as 10.20.2.50:/backups",
  ).meta({
    description: "Server and folder.",
    examples: ["10.20.2.50:/backups"],
  }),
  options: text(
    /^[\w.,:=-]+$/,
    "are not options of mount",
    "write them with commas, such as vers=4.1,hard",
  )
    .meta({ description: "Options of mount. Default none.", examples: ["vers=4.1"] })
    .optional(),
});

const s3 = z.strictObject({
  url: urlWith(
    "https?",
    "is not the URL of an S3 service",
    "write one such as that in docs/services.md, without a password",
  ).meta({
    description: "Of the service, without the bucket. The controllers have to trust its CA.",
  }),
  bucket: label("bucket name").meta({
    description: "Cinder creates it if it is missing.",
    examples: ["backups"],
  }),
  accessKey: text(/^[\w:+/=.@-]+$/, "is not an access key", "copy it without blanks").meta({
    description: "Its secret key is the secret cinder-backup-bucket.",
    examples: ["BACKUPS1"],
  }),
});

const volumeBackups = z
  .strictObject({
    ceph: ceph.describe("Pool and user, in an existing Ceph.").optional(),
    nfs: nfs.describe("A share that all controllers can mount.").optional(),
    s3: s3.describe("A bucket.").optional(),
  })
  .describe(
    "Where the service cinder-backup keeps its backups: one of these. Default: the pool backups in the cloud's Ceph.",
  );

export const options = {
  optional: "backups of volumes",
  blocks: { volumeBackups: volumeBackups.optional() },
  secrets: {
    "ceph-cinder-backup": { kind: "cephx", meaning: "backups of volumes in Ceph", fixed: true },
    "cinder-backup-bucket": {
      kind: "password",
      meaning: "secret key of volumeBackups.s3",
      given: "oslo",
    },
  },
} satisfies ServiceOptions;
