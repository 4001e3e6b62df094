import { type Cloud, hostsWith } from "../../config";
import type { Host } from "../../core/host";
import { type IniSections, merged, secret } from "../../util/render";
import type { Service } from "../../core/service";
import { listenAddress } from "../../core/ports";
import { hasEnvironment } from "../../release/environment";
import { apiService } from "../api";
import { NEUTRON_PORT } from "../neutron/neutron";
import { disksOf } from "../nova-compute/disks";
import {
  accountSection,
  authtokenSection,
  cacheSection,
  callTimeout,
  databaseSection,
  keyManagerSections,
  keystoneUrl,
  policyPath,
  rabbitSection,
  serviceUserSection,
  transportUrl,
} from "../oslo";
import { localUrl, vipUrl } from "../../core/url";
import { accessFiles, consoleTls } from "./access";
import { aggregatesStage } from "./aggregates";
import { controllerSections } from "./groups";
import { moveStage } from "./moves";
import { operations } from "./operations";
import { tempest } from "./tempest";
import { clusterOf, rbdOptions } from "../../shared/ceph-client/cluster";
import { unfinished } from "./unfinished";
import {
  PRELOAD,
  preloading,
  releaseFiles,
  releaseOptions,
  releaseVariables,
  upgrade,
} from "./upgrade";
import { keyringFile, keyringPath } from "../../shared/ceph-client/ceph-client";

export const NOVA_PORT = 8774;
export const METADATA_PORT = 8775;
export const CONSOLE_PORT = 6080;
export const NOVA_OPTIONS = { namespaces: ["nova.conf"], unlisted: ["cinder", "service_user"] };

const service = apiService({
  name: "nova",
  why: "the APIs are stateless. Conductors and schedulers share their queues",
  whenItDies: "the other controllers take over. Users have to open consoles again",
  health: "the API answers, and conductor and scheduler have reported lately",
  memoryMiB: 450,
  operations,
  tempest,
  packages: ["nova-api", "nova-conductor", "nova-consoleproxy", "nova-scheduler"],
  disabled: ["nova-serialproxy.service", "nova-spicehtml5proxy.service"],
  needs: ["rabbitmq", "placement"],
  startsAfter: ["restore.start"],
  apis: [
    {
      port: NOVA_PORT,
      purpose: "Compute API",
      check: "/",
      endpoint: { type: "compute", description: "OpenStack Compute", path: "/v2.1" },
      uwsgi: {
        unit: "nova-api",
        program: "nova-api-wsgi",
        module: "nova.wsgi.osapi_compute",
        preload: preloading("nova.api.openstack.compute.wsgi"),
        threads: 1,
        minProcesses: (cloud) => cloud.nova.minApiProcesses,
      },
    },
    {
      name: "nova-metadata",
      port: METADATA_PORT,
      purpose: "metadata, for the agents on the compute hosts",
      check: "/",
      vips: ["internal"],
      uwsgi: {
        unit: "nova-api-metadata",
        program: "nova-metadata-wsgi",
        module: "nova.wsgi.metadata",
        preload: preloading("nova.api.metadata.wsgi"),
        // With eventlet's locks, two threads that serve requests at once can wait for each other for ever.
        threads: 1,
      },
    },
    {
      name: "nova-novncproxy",
      port: CONSOLE_PORT,
      purpose: "consoles (noVNC)",
      unit: "nova-novncproxy",
      check: "/vnc_lite.html",
      vips: ["public"],
      costlyCheck: true,
      patient: true,
    },
  ],
  hasCertificate: true,
  needsAdmin: "controllers evacuate servers and swap their volumes with it",
  upgrade,
  environment: releaseVariables,
  files: (cloud) => ({
    ...accessFiles(cloud),
    ...releaseFiles(cloud),
    ...keyringFile(cloud, "nova", "nova"),
  }),
  paths: [PRELOAD, keyringPath("nova"), policyPath("nova")],
  daemons: ["nova-conductor", "nova-novncproxy", "nova-scheduler"],
  restarts: {
    what: "Nova's conductor, scheduler and console proxy",
    notice: "open consoles end. Other controllers continue the work",
    apiCallsMayFail: false,
  },
  directories: {
    "/var/lib/nova/tmp": { owner: "nova", group: "nova", mode: "0750" },
  },
  check: () => ({}),
  bootstrap: (cloud) => ({ brokers: hostsWith(cloud, "controller").length }),
  // To forget compute hosts that have left.
  start: (cloud, host) => ({
    params: {
      // This host's own: HAProxy may not have found it yet.
      compute: localUrl(cloud, host, NOVA_PORT, "/v2.1"),
      computes: hostsWith(cloud, "compute").map(({ name }) => name),
      // In the order of `computes`.
      disks: hostsWith(cloud, "compute").map((each) => disksOf(cloud, each)),
      identity: keystoneUrl(cloud, "internal"),
      network: vipUrl(cloud, "internal", NEUTRON_PORT),
      rbd_options: rbdOptions(cloud, clusterOf(cloud).pools.vms),
    },
    secrets: ["nova"],
  }),
  options: NOVA_OPTIONS,
  conf: (cloud, host) => {
    const common = commonSections(cloud, host);
    const sections = {
      ...common,
      DEFAULT: {
        ...common.DEFAULT,
        allow_resize_to_same_host: true,
        // Only 2025.1 has this option.
        ...(!hasEnvironment(cloud) && { metadata_workers: 1 }),
      },
      api: {
        // Neutron's domain for the names of ports.
        dhcp_domain: cloud.neutron.domain,
        // Terraform and Kubernetes take a server that a list lacks for deleted.
        list_records_by_skipping_down_cells: false,
      },
      api_database: databaseSection(cloud, "nova", "nova_api"),
      cache: cacheSection(cloud, host),
      conductor: { workers: cloud.workers.rpc },
      database: databaseSection(cloud, "nova"),
      keystone_authtoken: authtokenSection(cloud, "nova"),
      neutron: {
        ...common.neutron,
        metadata_proxy_shared_secret: secret("neutron-metadata"),
        service_metadata_proxy: true,
      },
      oslo_middleware: { enable_proxy_headers_parsing: true },
      // Requests that arrive together would all choose the first of equal hosts.
      filter_scheduler: { shuffle_best_same_weighed_hosts: true },
      scheduler: {
        discover_hosts_in_cells_interval: 15,
        // Servers of one anti-affinity group that start together can choose the same host.
        max_attempts: 10,
        workers: cloud.workers.rpc,
      },
      vnc: {
        enabled: true,
        ...consoleTls(cloud),
        novncproxy_host: listenAddress(cloud, host),
        novncproxy_port: CONSOLE_PORT,
      },
    };
    return merged([sections, controllerSections(cloud)]);
  },
});

/** Nova's API, metadata, conductor, scheduler and console proxy. */
export const nova: Service = {
  ...service,
  unfinished,
  departure: { forget: "nova/forget.sh" },
  stages: {
    ...service.stages,
    // The servers of a drained host may go to one that is new.
    drain: moveStage("drain", "nova-compute.start"),
    evacuate: moveStage("evacuate", "nova-compute.drain"),
    verify: aggregatesStage(NOVA_PORT),
  },
};

/** The sections that controllers and compute hosts share. @param account For all requests, instead of that of each service. */
export function commonSections(
  cloud: Cloud,
  host: Pick<Host, "addresses" | "name">,
  account?: string,
): Record<"DEFAULT" | "neutron", IniSections[string]> & Record<string, IniSections[string]> {
  return {
    ...keyManagerSections(cloud),
    DEFAULT: {
      cpu_allocation_ratio: cloud.nova.cpuAllocationRatio,
      // Debian's units kill a daemon 15 s after they ask it to stop.
      graceful_shutdown_timeout: 14,
      host: host.name,
      my_ip: host.addresses.management,
      state_path: "/var/lib/nova",
      transport_url: transportUrl(cloud, "nova"),
      ...callTimeout(cloud),
      ...releaseOptions(cloud),
    },
    cinder: {
      ...accountSection(cloud, account ?? "cinder"),
      catalog_info: "volumev3::internalURL",
      os_region_name: cloud.region,
    },
    glance: { region_name: cloud.region, valid_interfaces: "internal" },
    neutron: { ...accountSection(cloud, account ?? "neutron"), valid_interfaces: "internal" },
    oslo_concurrency: { lock_path: "/var/lib/nova/tmp" },
    oslo_messaging_notifications: { driver: "noop" },
    oslo_messaging_rabbit: rabbitSection(cloud),
    placement: { ...accountSection(cloud, account ?? "placement"), valid_interfaces: "internal" },
    service_user: serviceUserSection(cloud, account ?? "nova"),
    spice: { enabled: false },
    // During an upgrade, the new controllers speak the protocol of the oldest compute host.
    upgrade_levels: { compute: "auto" },
  };
}
