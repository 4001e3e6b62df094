import { vlanRanges } from "../../config/providers";
import type { IniSections } from "../../util/render";
import type { Cloud } from "../../config";
import { timeoutsOf } from "../../config/timeouts";
import type { Service } from "../../core/service";
import { vipUrl } from "../../core/url";
import { hasEnvironment } from "../../release/environment";
import { hasTenantVlans } from "../../release/patch-table";
import { usesTls } from "../../core/tls-stages";
import { apiService } from "../api";
import { DESIGNATE_PORT, hasDesignate } from "../designate/pool";
import {
  accountSection,
  authtokenSection,
  databaseSection,
  policyPath,
  rabbitSection,
  transportUrl,
} from "../oslo";
import { ovnOptions } from "../ovn/connections";
import { ovnProbeMs } from "../ovn/ovn";
import { neutronPolicy } from "./policy";
import { tempest } from "./tempest";
import { usage } from "./usage";

export const NEUTRON_PORT = 9696;
const CONF = "/etc/neutron/neutron.conf";
const ML2 = "/etc/neutron/plugins/ml2/ml2_conf.ini";
const MIGRATE = `neutron-db-manage --config-file ${CONF} --config-file ${ML2} upgrade`;

const api = apiService({
  name: "neutron",
  why: "stateless: its data is in the database and in OVN's",
  whenItDies: "the other controllers take over, and complete what it had begun",
  health: "the API answers, and all workers run",
  memoryMiB: 350,
  operations: {
    backup: { tables: ["neutron.networks", "neutron.ports"] },
    notices: { script: "neutron/notices.sh" },
    usage,
  },
  afterFencing: "neutron/fenced.sh",
  tempest,
  packages: ["neutron-api", "neutron-ovn-maintenance-worker", "neutron-periodic-workers"],
  // An earlier version started it.
  disabled: ["neutron-rpc-server.service"],
  needs: ["rabbitmq", "ovn", "nova"],
  apis: [
    {
      port: NEUTRON_PORT,
      purpose: "Network API",
      check: "/",
      endpoint: { type: "network", description: "OpenStack Network" },
      uwsgi: {
        unit: "neutron-api",
        program: "neutron-api",
        preload: (cloud) => [
          hasEnvironment(cloud) ? "neutron.server.api" : "neutron.cmd.server",
          "neutron.plugins.ml2.plugin",
        ],
        threads: 1,
        options: [
          `pyargv = --config-file=${CONF} --config-file=${ML2}`,
          // By this the processes of one start know each other in OVN's hash ring.
          "start-time = %t",
        ],
      },
    },
  ],
  hasCertificate: true,
  files: neutronPolicy,
  paths: [policyPath("neutron")],
  daemonsWithoutUnit: ["neutron-ovn-maintenance-worker", "neutron-periodic-workers"],
  restarts: {
    what: "Neutron's workers",
    notice: "nobody: another controller continues the work",
    apiCallsMayFail: false,
  },
  directories: { "/var/lib/neutron/tmp": { owner: "neutron", group: "neutron", mode: "0750" } },
  schema: [`${MIGRATE} heads`],
  commands: ["neutron-db-manage", "neutron-ovn-db-sync-util"],
  upgrade: {
    expand: [`${MIGRATE} --expand`],
    contract: [`${MIGRATE} --contract`],
    revert: { "2026.1": "neutron/revert-2026.1.sh" },
  },
  moreConf: { [ML2]: ml2Conf },
  options: {
    namespaces: ["neutron", "neutron.ml2", "neutron.ml2.ovn"],
    unlisted: ["nova", "placement"],
    named: (cloud) => (hasDesignate(cloud) ? ["designate"] : []),
  },
  conf: (cloud, host) => ({
    DEFAULT: {
      bind_host: host.addresses.management,
      core_plugin: "ml2",
      dns_domain: `${cloud.neutron.domain}.`,
      ...(hasDesignate(cloud) && { external_dns_driver: "designate" }),
      // The upper limit of any network's MTU. ml2_conf.ini has that of each.
      global_physnet_mtu: Math.max(
        ...cloud.physicalNetworks.map(({ mtu }) => mtu),
        cloud.networks.tunnel.mtu,
      ),
      // OVN has no agents that would ask Neutron.
      rpc_workers: 0,
      // A server starts when Nova hears that its port is up. The default pauses for 2 s after each message.
      send_events_interval: 0,
      service_plugins: "ovn-router,port_forwarding,qos,trunk",
      transport_url: transportUrl(cloud, "neutron"),
    },
    database: databaseSection(cloud, "neutron"),
    ...(hasDesignate(cloud) && {
      designate: {
        ...accountSection(cloud, usesTls(cloud) ? "designate" : "neutron"),
        allow_reverse_dns_lookup: true,
        url: vipUrl(cloud, "internal", DESIGNATE_PORT, "/v2"),
      },
    }),
    keystone_authtoken: authtokenSection(cloud, "neutron"),
    nova: {
      ...accountSection(cloud, usesTls(cloud) ? "neutron" : "nova"),
      endpoint_type: "internal",
    },
    oslo_concurrency: { lock_path: "/var/lib/neutron/tmp" },
    oslo_messaging_notifications: { driver: "noop" },
    oslo_messaging_rabbit: rabbitSection(cloud),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    placement: { ...accountSection(cloud, "placement"), endpoint_type: "internal" },
  }),
});

export const neutron: Service = {
  ...api,
  // After a start, they sleep for up to 75 s before their first task.
  watched: { "neutron-periodic-workers.service": { seconds: 90 } },
};

function ml2Conf(cloud: Cloud): IniSections {
  const physical = cloud.physicalNetworks;
  return {
    ml2: {
      extension_drivers: "port_security,qos,dns_domain_keywords,tag_ports_during_bulk_creation",
      mechanism_drivers: "ovn",
      overlay_ip_version: 4,
      // Neutron subtracts the tunnel's headers.
      path_mtu: cloud.networks.tunnel.mtu,
      physical_network_mtus: physical.map(({ mtu, name }) => `${name}:${mtu}`).join(),
      tenant_network_types: hasTenantVlans(cloud) ? "vlan,geneve" : "geneve",
      type_drivers: "local,flat,vlan,geneve",
    },
    ml2_type_flat: { flat_networks: physical.map(({ name }) => name).join() },
    ml2_type_geneve: {
      // What OVN puts into Geneve's options, and IP, UDP and Geneve themselves.
      max_header_size: 38,
      vni_ranges: "1:65536",
    },
    ml2_type_vlan: {
      network_vlan_ranges: physical
        .flatMap((each) =>
          each.tenantVlans
            ? vlanRanges(each).map((range) => [each.name, ...range].join(":"))
            : each.name,
        )
        .join(),
    },
    ovn: {
      ...(cloud.neutron.nameservers.length > 0
        ? { dns_servers: cloud.neutron.nameservers.join(",") }
        : {}),
      // From 2026.1 on, Neutron writes this into OVN's database at each start, over what OVN's step has set.
      ...(hasEnvironment(cloud) && {
        bfd_min_rx: timeoutsOf(cloud).bfdMs,
        ha_failover_strategy: "manual",
      }),
      enable_distributed_floating_ip: cloud.neutron.distributedFloatingIps,
      // Neutron keeps them for ever: a server that makes up addresses would fill OVN's database.
      mac_binding_age_threshold: 300,
      ovn_l3_scheduler: "leastloaded",
      ovn_metadata_enabled: true,
      ...ovnOptions(cloud, "neutron"),
      ovsdb_probe_interval: ovnProbeMs(cloud),
    },
    securitygroup: { enable_security_group: true },
  };
}
