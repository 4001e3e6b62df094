import type { Cloud } from "../../config";
import { inClear, type Service, tcp, udp } from "../../core/service";
import { hasEnvironment, programPath } from "../../release/environment";
import { apiService } from "../api";
import {
  authtokenSection,
  callTimeout,
  coordinationSection,
  databaseSection,
  PROJECT_MEMBER,
  policyFile,
  policyPath,
  rabbitSection,
  transportUrl,
} from "../oslo";
import { CATALOG, DESIGNATE_PORT, MDNS_PORT, poolFile } from "./pool";
import { tempest } from "./tempest";
import { lines } from "../../util/render";

const POOL = "/etc/designate/pools.yaml";
const LOCKS = "/etc/designate/central.env";
const WITH_LOCKS = "/etc/systemd/system/designate-central.service.d/locks.conf";

/** Without a number, the daemons of 2026.1 end at their start. */
const workers = (cloud: Cloud): Record<string, number> =>
  hasEnvironment(cloud) ? { workers: 1 } : {};

const api = apiService({
  name: "designate",
  why: "stateless: zones are in the database, and BIND copies them from any controller",
  whenItDies: "the other controllers take over. BIND keeps answering",
  health: "/healthcheck",
  memoryMiB: 500,
  tempest,
  packages: [
    "designate-api",
    "designate-central",
    "designate-mdns",
    "designate-producer",
    "designate-worker",
  ],
  panels: { package: "python3-designate-dashboard", file: "_1721_dns_zones_panel.py" },
  needs: ["rabbitmq", "bind"],
  apis: [
    {
      port: DESIGNATE_PORT,
      purpose: "DNS API",
      endpoint: { type: "dns", description: "OpenStack DNS" },
      uwsgi: {
        unit: "designate-api",
        program: "designate-api-wsgi",
        preload: ["designate.api.wsgi"],
        threads: 1,
      },
    },
  ],
  needsAdmin: "Neutron writes records into the zones of all projects with it",
  daemons: ["designate-central", "designate-mdns", "designate-producer", "designate-worker"],
  restarts: {
    what: "Designate's workers",
    notice: "names keep resolving. A change at that moment takes minutes longer",
    apiCallsMayFail: true,
  },
  // Only central gets the locks. Producers would want a group, which MariaDB's driver lacks. Without one, each looks after all zones.
  files: (cloud) => ({
    [LOCKS]: {
      content: lines(
        `OS_COORDINATION__BACKEND_URL=${String(coordinationSection(cloud, "designate").backend_url)}`,
      ),
      mode: "0600",
    },
    [WITH_LOCKS]: { content: lines("[Service]", `EnvironmentFile=${LOCKS}`) },
    // Designate lets readers accept a zone, and shows them the key with which another project takes theirs.
    ...policyFile("designate", {
      create_zone_transfer_accept:
        "role:member and (project_id:%(target_project_id)s or None:%(target_project_id)s)",
      get_zone_transfer_request_detailed: `role:admin or (${PROJECT_MEMBER})`,
    }),
  }),
  paths: [LOCKS, policyPath("designate")],
  schema: ["designate-manage database sync"],
  check: (cloud, host) => ({
    address: host.addresses.management,
    catalog: CATALOG,
    port: MDNS_PORT,
    python: programPath(cloud, "python3"),
  }),
  options: { namespaces: ["designate.conf"] },
  conf: (cloud, host) => ({
    DEFAULT: {
      host: host.name,
      transport_url: transportUrl(cloud, "designate"),
      ...callTimeout(cloud),
    },

    keystone_authtoken: authtokenSection(cloud, "designate"),
    "network_api:neutron": { endpoint_type: "internalURL" },
    oslo_concurrency: { lock_path: "/var/lib/designate" },
    oslo_messaging_notifications: { driver: "noop" },
    oslo_messaging_rabbit: rabbitSection(cloud),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    ...(hasEnvironment(cloud) && {
      // Each daemon forks while a thread sends its first heartbeat. If that thread has a lock of OpenSSL, the worker waits for it for ever.
      heartbeat_emitter: { emitter_type: "noop", heartbeat_interval: 86400 },
      "service:central": workers(cloud),
      "service:producer": workers(cloud),
    }),
    "service:mdns": { ...workers(cloud), listen: `${host.addresses.management}:${MDNS_PORT}` },
    "service:worker": {
      ...workers(cloud),
      // A change stays PENDING until the last attempt at a dead controller: a minute, instead of four.
      poll_max_retries: 3,
      poll_retry_interval: 10,
      // It is done when most name servers have it.
      threshold_percentage: 51,
    },
    "storage:sqlalchemy": databaseSection(cloud, "designate"),
  }),
});

export const designate: Service = {
  ...api,
  rare: true,
  ports: [
    ...api.ports,
    ...[tcp, udp].map((port) =>
      port(
        MDNS_PORT,
        "zones, for BIND",
        inClear("Designate has no TLS for zone transfers, and the records are public"),
      ),
    ),
  ],
  stages: {
    ...api.stages,
    verify: {
      content: ({ cloud }) => ({
        files: { [POOL]: { content: poolFile(cloud) } },
        params: { pool: POOL, catalog: CATALOG },
        script: "designate/pool.sh",
      }),
    },
  },
};
