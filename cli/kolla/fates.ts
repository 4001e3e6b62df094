import { isIP } from "node:net";
import { type Options, valueAt } from "../../components/config/tree";
import type { Site } from "./site";
import { isTrue, textOf } from "./template";
import { defaultOf, isKnown, isOfContainer } from "./variables";

/** What becomes of a setting that no option or mark is from. Whatever no rule here knows is left out. */

export type Fate =
  | "built in"
  | "off"
  | "no effect"
  | "replaced"
  | "tool"
  | "internal"
  | "feature"
  | "on anyway"
  | "other"
  | "other hosts"
  | "unknown";

/** They say how Ansible and the containers run. */
const OF_THE_TOOL =
  /^(?:ansible_|config_(?:owner|strategy)|containerd?_|default_container_|docker_|kolla_(?:ansible|base|container|dev|install|max_fail|serial)|podman_|virtualenv|workaround_)|^(?:enable_(?:container_healthchecks|destroy_images|docker_repo|nova_libvirt_container)|kolla_copy_ca_into_containers|node_(?:config|config_directory|custom_config|user)|openstack_(?:release|tag_suffix))$|_enable_rolling_upgrade$/;

/** Parts that users never see, and that the new cloud sets up in its own way. */
const INTERNAL =
  /^(?:keepalived_|om_enable_)|_coordination_backend$|^ceph_\w+_keyring$|^(?:cinder_(?:cluster_name|cluster_skip_precheck|target_helper)|neutron_bridge_name)$|^enable_(?:cinder_backend_iscsi|etcd|hacluster|iscsid|nova_ssh|octavia_driver_agent|openstack_core|openvswitch|ovn|proxysql|redis|tgtd|valkey)$/;

/** Values that the new cloud has too. */
const SAME: readonly [RegExp, string][] = [
  [/_address_family$/, "ipv4"],
  [/^barbican_crypto_plugin$/, "simple_crypto"],
  [/^keystone_admin_(?:project|user)$/, "admin"],
  [/^keystone_token_provider$/, "fernet"],
  [/^neutron_ipam_driver$/, "internal"],
  [/^neutron_plugin_agent$/, "ovn"],
  [/^nova_console$/, "novnc"],
];

type Has = (stack: Options) => boolean;

const hasCeph: Has = (stack) => valueAt(stack, ["ceph", "enabled"]) !== false;
const hasVolumes: Has = (stack) => hasCeph(stack) || Boolean(stack.volumeBackends);
const hasService =
  (name: string): Has =>
  (stack) =>
    (stack.services as string[]).includes(name);

/** Whether the new cloud has what a switch is for. It has none of the others. */
const FEATURES: readonly [RegExp, Has][] = [
  [
    /^enable_(?:chrony|glance|haproxy|horizon|keepalived|keystone|loadbalancer|mariadb|memcached|neutron|nova|placement|rabbitmq)$/,
    () => true,
  ],
  [/^enable_neutron_(?:agent_ha|port_forwarding|qos|trunk)$/, () => true],
  [
    /^enable_prometheus(?:_alertmanager|_server|_(?:haproxy|mysqld|node|rabbitmq)_exporter)?$/,
    () => true,
  ],
  [/^(?:(?:kolla|om)_enable_\w*tls\w*|rabbitmq_enable_tls)$/, () => true],
  [/^(?:enable_cadf_notifications|horizon_keystone_multidomain)$/, () => true],
  [/^enable_masakari(?:_hostmonitor)?$/, (stack) => stack.highAvailability !== false],
  [
    /^enable_prometheus_ceph_mgr_exporter$/,
    (stack) => valueAt(stack, ["ceph", "enabled"]) === true,
  ],
  [/^enable_cinder$/, hasVolumes],
  [/^enable_cinder_backup$/, hasService("cinder-backup")],
  [/^(?:(?:cinder|glance)_backend_ceph|external_ceph_cephx_enabled)$/, hasCeph],
  [/^glance_backend_file$/, (stack) => !hasCeph(stack)],
  [
    /^(?:enable_neutron_dvr|neutron_ovn_distributed_fip)$/,
    (stack) => valueAt(stack, ["neutron", "distributedFloatingIps"]) === true,
  ],
  [/^enable_nova_swtpm$/, hasService("barbican")],
  ...["designate", "heat", "octavia"].map((name): [RegExp, Has] => [
    new RegExp(`^enable_horizon_${name}$`),
    hasService(name),
  ]),
];

/** Options that do what a feature did, once the operator sets them. */
export const INSTEAD: Readonly<Record<string, string>> = {
  enable_central_logging: "logs",
  enable_letsencrypt: "tls.acme",
  enable_mariabackup: "backup",
  enable_multipathd: "volumeBackends[].multipath",
};

const SWITCH = /^enable_|^(?:cinder|glance|nova)_backend_[a-z0-9]+$/;

/** The settings that only one of Neutron's drivers reads. */
const OF_OVN = /^(?:neutron_)?ovn_/;
const OF_AGENTS = /^(?:enable_neutron_dvr|neutron_compute_dvr_mode)$/;

export function fateOf(site: Site, stack: Options, name: string): Fate {
  const { overrides, reading, settings } = site;
  if (!isKnown(name)) return "unknown";
  if (OF_THE_TOOL.test(name) || isOfContainer(name)) return "tool";
  if (
    !(name in reading.globals) &&
    !settings.hosts.some((host) => name in reading.hosts.get(host)!)
  )
    return "other hosts";
  if (overrides.replaced.has(name)) return "replaced";
  const values = settings.peek(name).filter((value) => value !== null);
  if (isOfOtherDriver(site, name)) return "no effect";
  // Without a name, these hold the VIP.
  if (
    /^kolla_(?:ex|in)ternal_fqdn$/.test(name) &&
    values.every((value) => isIP(textOf(value) ?? ""))
  )
    return "no effect";
  const isUnused = isOfUnusedService(site, name);
  const has = FEATURES.find(([pattern]) => pattern.test(name))?.[1];
  if (INTERNAL.test(name) && !has) return "internal";
  if (has ?? SWITCH.test(name)) {
    if (!isUnused && values.includes(undefined)) return "other";
    const wasOn = !isUnused && values.some(isTrue);
    if (has?.(stack)) return wasOn ? "built in" : "on anyway";
    return wasOn ? "feature" : "off";
  }
  if (isUnused) return "no effect";
  const same = SAME.find(([pattern]) => pattern.test(name))?.[1];
  return same && values.every((value) => textOf(value) === same) ? "built in" : "other";
}

function isOfOtherDriver({ settings }: Site, name: string): boolean {
  const [agent] = settings.peek("neutron_plugin_agent");
  return agent !== undefined && (agent === "ovn" ? OF_AGENTS : OF_OVN).test(name);
}

/** Whether it belongs to an optional service that is off in the old cloud. */
function isOfUnusedService({ cinder, settings }: Site, name: string): boolean {
  const service = /^(?:enable_(?:horizon_)?|ceph_)?([a-z]+)(?:_|$)/.exec(name)?.[1] ?? "";
  const setting = `enable_${service}`;
  // enable_ceph is for a Ceph that kolla-ansible deploys, and the others are for any.
  if (setting === name || service === "ceph" || defaultOf(setting) !== false) return false;
  if (service === "cinder" && cinder.backends.length > 0) return false;
  return settings.peek(setting).every((value) => value !== undefined && !isTrue(value));
}
