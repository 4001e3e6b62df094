import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  name: "load_balancer",
  common: {
    load_balancer: {
      provider: "ovn",
      enabled_provider_drivers: "ovn:OVN",
      RBAC_test_type: "keystone_default_roles",
      enforce_new_defaults: true,
      member_role: "member",
      admin_role: "admin",
      test_with_ipv6: false,
    },
    "loadbalancer-feature-enabled": {
      l4_protocol: "TCP",
      l7_protocol_enabled: false,
      not_implemented_is_error: false,
      pool_algorithms_enabled: false,
      session_persistence_enabled: false,
      terminated_tls_enabled: false,
    },
  },
};
