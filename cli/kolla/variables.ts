import * as fs from "node:fs";
import { scriptPath } from "../../components/util/paths";

/** The variables that kolla-ansible defines, and their defaults. */

/**
 * The defaults that the converter needs, besides those of plain switches. Those of the interfaces, eth0 and eth1, are missing on
 * purpose: a reinstalled host rarely has these names.
 */
const DEFAULTS: Readonly<Record<string, unknown>> = {
  api_interface: "{{ network_interface }}",
  tunnel_interface: "{{ network_interface }}",
  migration_interface: "{{ api_interface }}",
  kolla_external_vip_interface: "{{ network_interface }}",
  kolla_internal_vip_address: "{{ kolla_internal_address }}",
  kolla_external_vip_address: "{{ kolla_internal_vip_address }}",
  kolla_internal_fqdn: "{{ kolla_internal_vip_address }}",
  kolla_external_fqdn:
    "{{ kolla_internal_fqdn if kolla_external_vip_address == kolla_internal_vip_address else kolla_external_vip_address }}",
  node_config: "/etc/kolla",
  ...Object.fromEntries(
    ["glance", "heat", "horizon", "keystone", "neutron", "nova"].map((service) => [
      `enable_${service}`,
      "{{ enable_openstack_core | bool }}",
    ]),
  ),
  enable_keepalived: "{{ enable_haproxy | bool }}",
  enable_grafana: false,
  enable_cinder_backend_iscsi: "{{ enable_cinder_backend_lvm | bool }}",
  // Until Train, kolla-ansible could deploy Ceph.
  glance_backend_ceph: "{{ enable_ceph }}",
  cinder_backend_ceph: "{{ enable_ceph }}",
  nova_backend_ceph: "{{ enable_ceph }}",
  glance_backend_swift: "{{ enable_swift }}",
  ceph_glance_pool_name: "images",
  ceph_cinder_pool_name: "volumes",
  ceph_nova_pool_name: "vms",
  ceph_glance_user: "glance",
  ceph_cinder_user: "cinder",
  ceph_nova_user: "{{ ceph_cinder_user }}",
  ceph_cluster: "ceph",
  ceph_cinder_backup_pool_name: "backups",
  ceph_cinder_backup_user: "cinder-backup",
  cinder_backend_ceph_name: "rbd-1",
  cinder_backend_lvm_name: "lvm-1",
  cinder_backend_nfs_name: "nfs-1",
  cinder_backup_driver: "ceph",
  cinder_backup_s3_url: "{{ s3_url }}",
  cinder_backup_s3_bucket: "{{ s3_bucket }}",
  cinder_volume_group: "cinder-volumes",
  glance_file_datadir_volume: "glance",
  neutron_plugin_agent: "openvswitch",
  neutron_bridge_name: "br-ex",
  neutron_compute_dvr_mode: "dvr",
  nova_compute_virt_type: "kvm",
  octavia_provider_drivers: "amphora:Amphora provider",
  openstack_region_name: "RegionOne",
};

/** Each container has these. */
const OF_CONTAINER =
  /_(?:default_volumes|dev_mode|dev_repos_pull|dimensions|enable_healthchecks|git_repository|healthcheck(?:_[a-z_]+)?|image|image_full|install_type|source_version|tag)$/;

const firstWord = (name: string): string => name.split("_")[0]!;

interface Variable {
  readonly isOfPlaybooks: boolean;
  readonly value: boolean | undefined;
}

interface List {
  readonly variables: ReadonlyMap<string, Variable>;
  readonly services: ReadonlySet<string>;
}

let list: List | undefined;
const listed = (): List => (list ??= readList());

function readList(): List {
  const variables = new Map<string, Variable>();
  const text = fs.readFileSync(scriptPath("kolla/variables.txt"), "utf8").replace(/^#.*/gm, "");
  let isOfPlaybooks = false;
  for (const word of text.match(/\S+/g)!) {
    const [name = "", value] = word.split("=");
    if (word.startsWith("[")) isOfPlaybooks = word === "[playbooks]";
    else variables.set(name, { isOfPlaybooks, value: value ? value === "true" : undefined });
  }
  return { variables, services: new Set(variables.keys().map(firstWord)) };
}

export const isOfContainer = (name: string): boolean =>
  OF_CONTAINER.test(name) && listed().services.has(firstWord(name));

export const isKnown = (name: string): boolean =>
  listed().variables.has(name) || isOfContainer(name) || name.startsWith("ansible_");

/** Undefined if the converter doesn't know it. */
export const defaultOf = (name: string): unknown =>
  Object.hasOwn(DEFAULTS, name) ? DEFAULTS[name] : listed().variables.get(name)?.value;

/** Whether its default overrides `[GROUP:vars]`. */
export const isOfPlaybooks = (name: string): boolean =>
  listed().variables.get(name)?.isOfPlaybooks === true;
