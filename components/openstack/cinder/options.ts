import { accountWithBus, type ServiceOptions } from "../../config/service-options";

export const options = {
  secrets: accountWithBus("cinder", "Cinder"),
  connections: (
    { api, daemon },
    { ceph, volumeBackends }: { ceph: { tiers: unknown[] }; volumeBackends: unknown[] },
  ) => api + (2 + ceph.tiers.length + volumeBackends.length) * daemon,
} satisfies ServiceOptions;
