import type { ServiceOptions } from "../../config/service-options";

export const options = {
  optional: "backups of volumes",
  needsOwnCeph: true,
  secrets: {
    "ceph-cinder-backup": { kind: "cephx", meaning: "backups of volumes in Ceph", fixed: true },
  },
} satisfies ServiceOptions;
