import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    share: {
      backend_names: "cephfs",
      capability_storage_protocol: "CEPHFS",
      capability_snapshot_support: true,
      capability_create_share_from_snapshot_support: true,

      default_share_type_name: "cephfs",
      enable_cephx_rules_for_protocols: "cephfs",
      enable_ip_rules_for_protocols: "",
      enable_ro_access_level_for_protocols: "cephfs",
      enable_protocols: "cephfs",
      multitenancy_enabled: false,
      run_share_group_tests: false,
    },
  },
};
