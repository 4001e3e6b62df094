import type { ServiceOptions } from "../../config/service-options";

export const options = {
  secrets: {
    "ceph-self-fencing": {
      kind: "cephx",
      meaning: "cuts a silent host off from its disks in Ceph",
      fixed: true,
    },
  },
} satisfies ServiceOptions;
