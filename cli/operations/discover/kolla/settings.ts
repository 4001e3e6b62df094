import type { Reading } from "./ansible";
import { isTrue, rendered, textOf } from "./template";

/**
 * kolla-ansible's defaults for what the converter reads. Those of the interfaces, eth0 and eth1, are missing on purpose: a reinstalled
 * host rarely has these names.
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
  enable_openstack_core: true,
  enable_heat: "{{ enable_openstack_core }}",
  enable_cinder_backup: true,
  // Until Train, kolla-ansible could deploy Ceph.
  glance_backend_ceph: "{{ enable_ceph }}",
  cinder_backend_ceph: "{{ enable_ceph }}",
  nova_backend_ceph: "{{ enable_ceph }}",
  ceph_glance_pool_name: "images",
  ceph_cinder_pool_name: "volumes",
  ceph_nova_pool_name: "vms",
  ceph_glance_user: "glance",
  ceph_cinder_user: "cinder",
  ceph_nova_user: "{{ ceph_cinder_user }}",
  ceph_cluster: "ceph",
  ceph_cinder_backup_pool_name: "backups",
  ceph_cinder_backup_user: "cinder-backup",
  cinder_backup_driver: "ceph",
  cinder_backup_s3_url: "{{ s3_url }}",
  cinder_backup_s3_bucket: "{{ s3_bucket }}",
  cinder_volume_group: "cinder-volumes",
  glance_file_datadir_volume: "glance",
  neutron_plugin_agent: "openvswitch",
  nova_compute_virt_type: "kvm",
  openstack_region_name: "RegionOne",
  ...Object.fromEntries(
    `enable_barbican enable_ceph enable_cinder enable_cinder_backend_lvm enable_cinder_backend_nfs enable_designate enable_neutron_dvr
    enable_neutron_provider_networks enable_octavia neutron_ovn_distributed_fip`
      .split(/\s+/)
      .map((name) => [name, false]),
  ),
};

export const PLAYBOOK_VARIABLES = [
  ...Object.keys(DEFAULTS),
  "network_interface",
  "neutron_external_interface",
];

/** A site's variables with Ansible's precedence: globals, then the inventory, then the defaults. It notes what was read. */
export class Settings {
  readonly used = new Set<string>();
  /** Settings of the whole cloud whose templates can't be worked out. */
  readonly unknown = new Set<string>();
  /** Settings of the whole cloud that hosts have different values for. */
  readonly uneven = new Set<string>();

  /** @param hosts Those that have a role, a controller first. */
  constructor(
    private readonly reading: Pick<Reading, "globals" | "hosts">,
    private readonly hosts: readonly string[],
  ) {}

  /** Of all that the site sets. */
  get names(): string[] {
    const { globals, hosts } = this.reading;
    return [...new Set([globals, ...hosts.values()].flatMap(Object.keys))].sort();
  }

  isSet(name: string, hosts = this.hosts): boolean {
    return hosts.some((host) => (this.written(name, host) ?? "") !== "");
  }

  /** Undefined if it is empty, or can't be worked out. */
  of(host: string, name: string): string | undefined {
    return textOf(this.resolve(name, host, this.used));
  }

  /** The same without a note, for the whole cloud. */
  peek(name: string): string | undefined {
    return textOf(this.resolve(name, this.hosts[0]!, new Set()));
  }

  /** A setting that the new cloud has only once. The first of these hosts decides. */
  value(name: string, hosts = this.hosts): unknown {
    const values = hosts.map((host) => this.resolve(name, host, this.used));
    if (new Set(values.map((each) => JSON.stringify(each))).size > 1) this.uneven.add(name);
    if (values.includes(undefined) && this.isSet(name, hosts)) this.unknown.add(name);
    return values[0] ?? undefined;
  }

  text(name: string, hosts = this.hosts): string | undefined {
    return textOf(this.value(name, hosts));
  }

  isOn(name: string, hosts = this.hosts): boolean {
    return isTrue(this.value(name, hosts));
  }

  /** A value in one of the site's other files. */
  render(text: string): string | undefined {
    return textOf(rendered(text, (name) => this.resolve(name, this.hosts[0]!, this.used)));
  }

  private written(name: string, host: string): unknown {
    const { globals, hosts } = this.reading;
    return [globals, hosts.get(host)!].find((each) => Object.hasOwn(each, name))?.[name];
  }

  private resolve(
    name: string,
    host: string,
    used: Set<string>,
    above: readonly string[] = [],
  ): unknown {
    if (name === "inventory_hostname") return host;
    // Nothing that the stack file gets is a password, whatever a template says.
    if (above.includes(name) || /pass(?:word|phrase)?$|secret|token$/.test(name)) return undefined;
    // A feature that another one only depends on is not taken over.
    if (above.length === 0 || !name.startsWith("enable_")) used.add(name);
    const value =
      this.written(name, host) ?? (Object.hasOwn(DEFAULTS, name) ? DEFAULTS[name] : null);
    return rendered(value, (other) => this.resolve(other, host, used, [...above, name]));
  }
}
