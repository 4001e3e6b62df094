import type { Json } from "../../../../components/access/openstack";
import type { Row } from "./core";

/** The other fields that an administrator gets from 2026.1 with this project's extensions, for a thing with no special setting. */

const fields = (value: unknown, keys: string): Json =>
  Object.fromEntries(keys.split(/\s+/).map((key) => [key, value]));

const WHEN = "2026-01-01T00:00:00Z";
const NEUTRON = {
  ...fields(WHEN, "created_at updated_at"),
  revision_number: 1,
  tenant_id: "t",
  tags: [],
};

const USUAL: Partial<Record<string, Json>> = {
  servers: {
    ...fields(WHEN, "created updated OS-SRV-USG:launched_at"),
    ...fields("", "accessIPv4 accessIPv6 OS-EXT-SRV-ATTR:kernel_id OS-EXT-SRV-ATTR:ramdisk_id"),
    ...fields(
      null,
      "OS-SRV-USG:terminated_at OS-EXT-SRV-ATTR:user_data trusted_image_certificates locked_reason",
    ),
    ...fields(
      "x",
      `hostId tenant_id OS-EXT-SRV-ATTR:host OS-EXT-SRV-ATTR:hypervisor_hostname OS-EXT-SRV-ATTR:instance_name
      OS-EXT-SRV-ATTR:reservation_id OS-EXT-STS:vm_state`,
    ),
    ...fields([{}], "links security_groups os-extended-volumes:volumes_attached"),
    ...fields(0, "progress OS-EXT-SRV-ATTR:launch_index OS-EXT-STS:power_state"),
    "OS-DCF:diskConfig": "MANUAL",
    "OS-EXT-AZ:availability_zone": "nova",
    host_status: "UP",
    locked: false,
    server_groups: [],
  },
  volumes: {
    ...fields(
      null,
      "snapshot_id source_volid replication_status consistencygroup_id migration_status os-vol-mig-status-attr:migstat",
    ),
    ...fields("x", "user_id os-vol-tenant-attr:tenant_id"),
    availability_zone: "nova",
    created_at: WHEN,
    links: [{}],
    multiattach: false,
  },
  networks: {
    ...NEUTRON,
    ...fields(
      null,
      "ipv4_address_scope ipv6_address_scope qos_policy_id provider:physical_network",
    ),
    ...fields([], "availability_zones availability_zone_hints"),
    "provider:segmentation_id": 7,
    admin_state_up: true,
    dns_domain: "",
    l2_adjacency: true,
    port_security_enabled: true,
    status: "ACTIVE",
    subnets: ["x"],
  },
  subnets: {
    ...NEUTRON,
    "router:external": false,
    dns_publish_fixed_ip: false,
    service_types: [],
    subnetpool_id: null,
  },
  ports: {
    ...NEUTRON,
    ...fields(null, "qos_policy_id qos_network_policy_id resource_request"),
    ...fields([], "allowed_address_pairs extra_dhcp_opts"),
    ...fields("", "dns_domain dns_name"),
    "binding:host_id": "cmp1",
    "binding:profile": {},
    "binding:vif_details": { port_filter: true },
    "binding:vif_type": "ovs",
    "binding:vnic_type": "normal",
    dns_assignment: [{}],
    ip_allocation: "immediate",
    port_security_enabled: true,
  },
  routers: {
    ...NEUTRON,
    ...fields([], "availability_zones availability_zone_hints"),
    ...fields(false, "enable_default_route_bfd enable_default_route_ecmp"),
    admin_state_up: true,
    external_gateways: [{}],
    flavor_id: null,
    ha: true,
    status: "ACTIVE",
  },
  floatingips: {
    ...NEUTRON,
    ...fields(null, "qos_policy_id qos_network_policy_id"),
    ...fields("", "dns_domain dns_name"),
    port_details: { name: "" },
    port_forwardings: [],
    router_id: "x",
    status: "ACTIVE",
  },
  "security-groups": { ...NEUTRON, shared: false, standard_attr_id: 1 },
};

/** What only the stand-in keeps. */
const HIDDEN: Partial<Record<string, readonly string[]>> = {
  servers: ["cards", "key", "looks", "networks", "project_id", "properties", "stopSeconds"],
  volumes: ["project_id"],
  attachments: ["server"],
};

export const view = (table: string, row: Row): Row =>
  Object.fromEntries(
    Object.entries({ ...USUAL[table], ...row }).filter(([key]) => !HIDDEN[table]?.includes(key)),
  ) as Row;
