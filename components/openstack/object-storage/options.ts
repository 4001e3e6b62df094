import type { ServiceOptions } from "../../config/service-options";

export const options = {
  optional: "buckets, by S3 and Swift",
  needsOwnCeph: true,
  secrets: {
    "ceph-object-storage": { kind: "cephx", meaning: "buckets in Ceph", fixed: true },
    "object-storage": { kind: "password", meaning: "account of Ceph's gateway in Keystone" },
  },
} satisfies ServiceOptions;
