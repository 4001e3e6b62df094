import { accountWithBus, type ServiceOptions } from "../../config/service-options";

export const options = {
  optional: "shared file systems",
  needsOwnCeph: true,
  secrets: {
    ...accountWithBus("manila", "Manila"),
    "ceph-manila": { kind: "cephx", meaning: "shares in Ceph", fixed: true },
  },
  connections: ({ api, daemon }) => api + 2 * daemon,
} satisfies ServiceOptions;
