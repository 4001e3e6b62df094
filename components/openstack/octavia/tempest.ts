import type { Cloud } from "../../config";
import type { Tempest } from "../../core/tempest";
import { type IniSections, merged } from "../../util/render";
import { patienceOf, topologyOf } from "./amphora/settings";
import { providersOf } from "./options";

export const tempest: Tempest = {
  name: "load_balancer",
  common: {
    load_balancer: {
      provider: "ovn",
      RBAC_test_type: "keystone_default_roles",
      enforce_new_defaults: true,
      member_role: "member",
      admin_role: "admin",
      test_with_ipv6: false,
      build_interval: 2,
      check_interval: 2,
      lb_build_interval: 2,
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
  ofCloud: ({ cloud }) =>
    merged([
      { load_balancer: { enabled_provider_drivers: providersOf(cloud) } },
      // The plugin tests one provider.
      cloud.octavia.defaultProvider === "amphora" ? withAmphorae(cloud) : {},
    ]),
};

function withAmphorae(cloud: Cloud): IniSections {
  return {
    load_balancer: {
      provider: "amphora",
      loadbalancer_topology: topologyOf(cloud),
      lb_build_timeout: 300 * patienceOf(cloud),
    },
    "loadbalancer-feature-enabled": {
      l7_protocol_enabled: true,
      pool_algorithms_enabled: true,
      session_persistence_enabled: true,
      terminated_tls_enabled: true,
    },
  };
}
