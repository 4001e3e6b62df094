import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    "object-storage-feature-enabled": {
      container_sync: false,
      discoverable_apis:
        "account_quotas,bulk_delete,container_quotas,formpost,slo,staticweb,tempurl",
    },
  },
  ofCloud: () => ({ service_available: { swift: true } }),
};
