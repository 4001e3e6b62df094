import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  name: "swift",
  common: {
    "object-storage-feature-enabled": {
      container_sync: false,
      discoverable_apis:
        "account_quotas,bulk_delete,container_quotas,formpost,slo,staticweb,tempurl",
    },
  },
};
