import type { Json } from "../../../../components/access/openstack";
import { MARK } from "../../api";
import type { Fields, Verdict } from "./account";

/** The fields of Nova (up to microversion 2.100), of Cinder, and of Neutron with all extensions in neutron-lib, from Xena to 2026.1. */

const note = (text: string) => (): Verdict => ({ note: text });
const stays = (what: string) => note(`the import leaves out its ${what}`);
const when =
  <T>(holds: (value: T) => boolean, verdict: (value: T) => Verdict) =>
  (value: T): Verdict | undefined =>
    holds(value) ? verdict(value) : undefined;
const ifOn = (verdict: () => Verdict) => when((value: boolean) => value, verdict);
const ifOff = (verdict: () => Verdict) => when((value: boolean) => !value, verdict);
const isUsers = (text: string): boolean => !text.startsWith(MARK);

export const SERVER: Fields = {
  carried: `id name description metadata tags status flavor image key_name config_drive addresses security_groups tenant_id
    os-extended-volumes:volumes_attached OS-EXT-SRV-ATTR:hostname OS-EXT-SRV-ATTR:root_device_name`,
  irrelevant: `created updated links progress fault user_id hostId host_status locked_reason trusted_image_certificates
    OS-DCF:diskConfig OS-EXT-STS:power_state OS-EXT-STS:task_state OS-EXT-STS:vm_state OS-SRV-USG:launched_at
    OS-SRV-USG:terminated_at OS-EXT-SRV-ATTR:host OS-EXT-SRV-ATTR:hypervisor_hostname OS-EXT-SRV-ATTR:instance_name
    OS-EXT-SRV-ATTR:launch_index OS-EXT-SRV-ATTR:ramdisk_id OS-EXT-SRV-ATTR:reservation_id pinned_availability_zone`,
  judged: {
    accessIPv4: stays("access address"),
    accessIPv6: stays("access address"),
    locked: ifOn(note("it is locked. Lock it again after the import")),
    scheduler_hints: when(
      (hints: Json) => Object.keys(hints).some((key) => !["group", "use_reserve"].includes(key)),
      stays("scheduler hints"),
    ),
    server_groups: note("it leaves its server group, so it may get any host"),
    "OS-EXT-AZ:availability_zone": when(
      (zone: string) => zone !== "nova",
      (zone) => ({ note: `it leaves the zone ${zone}, unless you set its zone` }),
    ),
    "OS-EXT-SRV-ATTR:kernel_id": (id: string) => ({ kind: "hostKernel", what: `the image ${id}` }),
    "OS-EXT-SRV-ATTR:user_data": note(
      "its user data stays behind, so that cloud-init doesn't run it again",
    ),
  },
};

export const FLAVOR: Fields = {
  carried: "original_name vcpus ram disk swap extra_specs",
  irrelevant: "",
  judged: {
    ephemeral: when(
      (size: number) => size > 0,
      () => ({
        blocker:
          "no API reads its ephemeral disk. Fix: move that data to a volume, and resize it to a flavor without one",
      }),
    ),
  },
};

export const ATTACHMENT: Fields = {
  carried: "volumeId serverId device delete_on_termination",
  irrelevant: "id attachment_id bdm_uuid",
  judged: { tag: stays("device tags") },
};

export const VOLUME: Fields = {
  carried: `id name description size status bootable encrypted attachments metadata volume_image_metadata volume_type
    os-vol-tenant-attr:tenant_id`,
  irrelevant: `created_at updated_at links user_id availability_zone snapshot_id source_volid provider_id shared_targets
    service_uuid cluster_name volume_type_id encryption_key_id consumes_quota migration_status os-vol-host-attr:host
    os-vol-mig-status-attr:migstat os-vol-mig-status-attr:name_id`,
  judged: {
    consistencygroup_id: stays("group"),
    group_id: stays("group"),
    multiattach: ifOn(note("it loses multiattach, unless you set a type that has it")),
    replication_status: when(
      (status: string) => !["disabled", "not-capable"].includes(status),
      stays("replication"),
    ),
  },
};

const COMMON = "id project_id tenant_id created_at updated_at revision_number standard_attr_id";
const tags = when((all: readonly string[]) => all.some(isUsers), stays("tags"));
const description = when(isUsers, stays("description"));
const qos_policy_id = stays("QoS policy");

export const NETWORK: Fields = {
  carried: `name description shared subnets mtu dns_domain port_security_enabled router:external provider:network_type`,
  irrelevant: `${COMMON} status availability_zones availability_zone_hints is_default project_default l2_adjacency
    provider:physical_network provider:segmentation_id`,
  judged: {
    tags,
    qos_policy_id,
    admin_state_up: ifOff(note("it is disabled, and will be enabled")),
    ipv4_address_scope: stays("address scope"),
    ipv6_address_scope: stays("address scope"),
    qinq: ifOn(note("it won't pass its servers' VLAN tags")),
    segments: stays("segments"),
    vlan_transparent: ifOn(note("it won't pass its servers' VLAN tags")),
  },
};

export const SUBNET: Fields = {
  carried: `name network_id cidr ip_version gateway_ip enable_dhcp allocation_pools dns_nameservers host_routes
    ipv6_address_mode ipv6_ra_mode`,
  irrelevant: `${COMMON} router:external`,
  judged: {
    description,
    tags,
    dns_publish_fixed_ip: ifOn(stays("records in external DNS")),
    segment_id: stays("segment"),
    service_types: stays("service types"),
    subnetpool_id: note("it keeps its range, and leaves its subnet pool"),
  },
};

const passthrough = (what: string): Verdict => ({ kind: "hostDevice", what });

export const PORT: Fields = {
  carried: `name network_id mac_address fixed_ips device_id device_owner security_groups port_security_enabled
    allowed_address_pairs extra_dhcp_opts`,
  irrelevant: `${COMMON} status data_plane_status binding:host_id binding:vif_type binding:vif_details dns_assignment
    qos_network_policy_id resource_request propagate_uplink_status`,
  judged: {
    description,
    tags,
    qos_policy_id,
    admin_state_up: ifOff(() => ({ kind: "unplugged", what: "the card" })),
    // Nova and OVN write these keys.
    "binding:profile": when(
      (profile: Json) =>
        Object.keys(profile).some(
          (key) => !["allocation", "migrating_to", "os_vif_delegation"].includes(key),
        ),
      stays("binding profile"),
    ),
    "binding:vnic_type": when((type: string) => type !== "normal", passthrough),
    device_profile: passthrough,
    dns_domain: stays("DNS name"),
    dns_name: stays("DNS name"),
    hardware_offload_type: stays("hardware offload"),
    hints: stays("hints for Open vSwitch"),
    ip_allocation: when(
      (kind: string) => kind === "none",
      note("it has no address, and gets one if its network has a subnet"),
    ),
    numa_affinity_policy: stays("NUMA policy"),
    trunk_details: () => ({
      blocker: "it is a trunk. Fix: delete the trunk, and create it in the new cloud",
    }),
    trusted: ifOn(stays("trusted mode")),
  },
};

export const ROUTER: Fields = {
  carried: "name admin_state_up external_gateway_info routes",
  irrelevant: `${COMMON} status availability_zones availability_zone_hints distributed ha enable_snat`,
  judged: {
    description,
    tags,
    conntrack_helpers: stays("conntrack helpers"),
    enable_default_route_bfd: ifOn(stays("BFD")),
    enable_default_route_ecmp: ifOn(stays("ECMP")),
    enable_ndp_proxy: ifOn(stays("NDP proxy")),
    external_gateways: when(
      (all: readonly Json[]) => all.length > 1,
      note("it keeps only its first gateway"),
    ),
    flavor_id: stays("flavor"),
    qos_policy_id,
    service_type_id: stays("service type"),
  },
};

export const GATEWAY: Fields = {
  carried: "network_id enable_snat",
  irrelevant: "external_fixed_ips",
  judged: { qos_policy_id },
};

export const FLOATING_IP: Fields = {
  carried: "floating_ip_address floating_network_id fixed_ip_address port_id",
  irrelevant: `${COMMON} status router_id port_details distributed qos_network_policy_id`,
  judged: {
    description,
    tags,
    qos_policy_id,
    dns_domain: stays("DNS name"),
    dns_name: stays("DNS name"),
    port_forwardings: stays("port forwardings"),
  },
};

export const GROUP: Fields = {
  carried: "name description stateful security_group_rules",
  // It says only whether the caller may use it.
  irrelevant: `${COMMON} shared`,
  judged: { tags },
};

export const RULE: Fields = {
  carried: `security_group_id description direction ethertype protocol port_range_min port_range_max remote_ip_prefix
    remote_group_id`,
  irrelevant: `${COMMON} normalized_cidr belongs_to_default_sg tags`,
  judged: { remote_address_group_id: stays("rules for address groups") },
};
