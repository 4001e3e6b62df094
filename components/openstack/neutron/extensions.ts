import type { Cloud } from "../../config";
import { hasEnvironment } from "../../release/environment";

const OF_ALL_RELEASES = `
  address-group address-scope agent allowed-address-pairs auto-allocated-topology availability_zone binding binding-extended
  default-subnetpools dhcp_agent_scheduler dns-domain-ports dns-integration dns-integration-domain-keywords empty-string-filtering
  enable-default-route-bfd enable-default-route-ecmp expose-port-forwarding-in-fip ext-gw-mode external-gateway-multihoming
  external-net extra_dhcp_opt extraroute filter-validation fip-port-details flavors floating-ip-port-forwarding
  floating-ip-port-forwarding-description floating-ip-port-forwarding-detail floating-ip-port-forwarding-port-ranges
  floatingip-pools l3-flavors l3-ha multi-provider net-mtu net-mtu-writable network-ip-availability network_availability_zone
  pagination port-device-profile port-mac-address-regenerate port-numa-affinity-policy port-numa-affinity-policy-socket
  port-resource-request port-resource-request-groups port-security project-id provider qos qos-bw-limit-direction
  qos-bw-minimum-ingress qos-default qos-fip qos-gateway-ip qos-port-network-policy qos-pps qos-pps-minimum
  qos-pps-minimum-rule-alias qos-rule-type-details qos-rule-type-filter qos-rules-alias quota-check-limit
  quota-check-limit-default quota_details quotas rbac-address-scope rbac-policies rbac-security-groups revision-if-match router
  router_availability_zone security-group security-groups-default-rules security-groups-normalized-cidr
  security-groups-remote-address-group security-groups-rules-belongs-to-default-sg security-groups-shared-filtering service-type
  sorting standard-attr-description standard-attr-revisions standard-attr-tag standard-attr-timestamp stateful-security-group
  subnet-dns-publish-fixed-ip subnet-external-network subnet-service-types subnet_allocation subnetpool-prefix-ops tag-creation
  trunk trunk-details`;

const SINCE_2026_1 =
  "extraroute-atomic network-ip-availability-details qinq router-enable-snat vlan-transparent";

/**
 * What Neutron has to offer. Tempest gets this list, so a missing extension fails its tests instead of skipping them.
 * docs/defaults.md says why the rest of what OVN's driver supports is left out.
 */
export function extensionsOf(cloud: Pick<Cloud, "release">): string[] {
  return `${OF_ALL_RELEASES} ${hasEnvironment(cloud) ? SINCE_2026_1 : ""}`
    .trim()
    .split(/\s+/)
    .sort();
}
