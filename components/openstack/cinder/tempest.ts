import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    volume: {
      build_interval: 2,
      build_timeout: 600,
      catalog_type: "volumev3",
      backend_names: "ceph",
      storage_protocol: "ceph",
      // How Cinder names snapshots in RBD.
      manage_snapshot_ref: "source-name,snapshot-%s",
      max_microversion: "latest",
    },
    "volume-feature-enabled": {
      extend_attached_volume: true,
      manage_snapshot: true,
      manage_volume: true,
    },
  },
  ofCloud: ({ cloud }) => ({
    "volume-feature-enabled": { backup: cloud.services.includes("cinder-backup") },
  }),
};
