import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    share: {
      backend_names: "cephfs",
      capability_storage_protocol: "CEPHFS",
      capability_snapshot_support: true,
      capability_create_share_from_snapshot_support: true,
      catalog_type: "sharev2",
      default_share_type_name: "cephfs",
      // Members get no keys.
      enable_cephx_rules_for_protocols: "",
      enable_ip_rules_for_protocols: "",
      enable_ro_access_level_for_protocols: "",
      enable_protocols: "cephfs",
      // 2025.1 lacks the plugin's newest.
      max_api_microversion: "2.88",
      multitenancy_enabled: false,
      run_share_group_tests: false,
    },
  },
};
