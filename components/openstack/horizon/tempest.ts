import { dashboardUrl } from "../../core/url";
import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  ofCloud: ({ cloud }) => ({ dashboard: { dashboard_url: dashboardUrl(cloud) } }),
};
