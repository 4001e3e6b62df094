import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    enforce_scope: { designate: true },
    dns_feature_enabled: { enforce_new_defaults: true },
  },
  ofCloud: ({ cloud }) => ({ dns: { nameservers: `${cloud.vips.public}:53` } }),
};
