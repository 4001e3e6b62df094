import * as path from "node:path";
import { columns, some } from "../../../../components/util/text";
import { entriesOf } from "./files";
import type { Site } from "./site";

/** What became of each host, setting and file. It has names only, because values can be secrets. */

/** Features that every cloud from `init` has, or has in its own way. */
const BUILT_IN = new RegExp(
  `^(?:${[
    "enable_(?:chrony|cinder|glance|hacluster|haproxy|horizon|keepalived|keystone|loadbalancer|mariadb|masakari|memcached|neutron|nova)",
    "enable_(?:nova_ssh|openstack_core|openvswitch|ovn|placement|proxysql|rabbitmq)",
    "enable_(?:neutron_(?:agent_ha|port_forwarding|qos|trunk)|prometheus(?:_.*)?|horizon_(?:designate|heat|octavia))",
    "kolla_enable_tls_.*|external_ceph_cephx_enabled",
  ].join("|")})$`,
);

/** They say how Ansible and the containers run. */
const OF_THE_TOOL =
  /^(?:ansible_|config_strategy|container|docker_|enable_(?:cinder_backend_iscsi|iscsid)$|keepalived_|kolla_(?:ansible|base|container|install)|node_|openstack_(?:release|tag)|podman_|virtualenv|workaround_)|_(?:dimensions|image|image_full|tag)$/;

/** Lines by their title. */
export function account(site: Site): Record<string, string[]> {
  const { folder, overrides, reading, settings } = site;
  const kindOf = (name: string): string => {
    const isOff = /^(?:no|false|off|0)$/i.test(settings.peek(name) ?? "");
    if (settings.used.has(name)) return "taken";
    if (BUILT_IN.test(name)) return isOff ? "on anyway" : "built in";
    if (OF_THE_TOOL.test(name)) return "tool";
    if (!/^enable_|_backend_/.test(name)) return "other";
    return isOff ? "off" : name.startsWith("enable_") ? "feature" : "other";
  };
  const line = (title: string, kind: string): string[] => {
    const names = settings.names.filter((name) => kindOf(name) === kind);
    return names.length > 0 ? [`${title}: ${names.join(", ")}`] : [];
  };
  const read = [...reading.read, path.join(folder, "config")].map(
    (file) => path.resolve(file) + path.sep,
  );
  const unread = entriesOf(folder)
    .filter((entry) => !read.some((file) => file.startsWith(path.resolve(entry) + path.sep)))
    .map((entry) => path.basename(entry));
  return {
    "Hosts of the inventory:": hostsOf(site),
    "Taken from kolla-ansible's configuration, or marked:": [
      ...line("settings", "taken"),
      ...overrides.account(true),
    ],
    "Not needed:": [
      ...line("the new cloud has these", "built in"),
      ...line("off in both clouds", "off"),
      ...line("about Ansible and containers", "tool"),
    ],
    "Left out of kolla-ansible's configuration:": [
      ...line("services and features", "feature"),
      ...line("off there, but on in the new cloud", "on anyway"),
      ...line("other settings", "other"),
      ...overrides.account(false),
      ...(unread.length > 0 ? [`files that were not read: ${unread.join(", ")}`] : []),
    ],
  };
}

function hostsOf({ hosts, reading }: Site): string[] {
  return columns(
    [...reading.hosts.keys()].map((name) => {
      const groups = [...reading.groups].filter(
        ([group, members]) => group !== "all" && members.includes(name),
      );
      const roles = hosts.find((host) => host.name === name)?.roles;
      return [
        name,
        roles?.join(", ") ?? `left out: it is only in ${some(groups.map(([group]) => group))}`,
      ];
    }),
  );
}
