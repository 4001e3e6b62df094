import { type IniSections, lines, merged } from "../../util/render";
import type { Cloud } from "../../config";
import type { Service } from "../../core/service";
import { vipUrl } from "../../core/url";
import { hasEnvironment } from "../../release/environment";
import { apiService } from "../api";
import { NEUTRON_PORT } from "../neutron/neutron";
import {
  accountSection,
  authtokenSection,
  databaseSection,
  rabbitSection,
  transportUrl,
} from "../oslo";
import { ovnOptions } from "../ovn/connections";
import { ovnProbeMs } from "../ovn/ovn";
import { amphoraSections, CERTIFICATES, certificateFiles } from "./amphora/settings";
import { providersOf } from "./options";
import { tempest } from "./tempest";
import { unfinished } from "./unfinished";

/** Those of amphorae, as the dashboard's script lists them. */
const ALGORITHMS = "'LEAST_CONNECTIONS','ROUND_ROBIN','SOURCE_IP'";

const api = apiService({
  name: "octavia",
  why: "stateless: OVN or amphorae carry the traffic",
  whenItDies: "load balancers keep working. HAProxy uses the other APIs",
  health: "/healthcheck",
  memoryMiB: 550,
  operations: { backup: { tables: ["octavia.load_balancer"] } },
  tempest,
  packages: [
    "octavia-api",
    "octavia-driver-agent",
    "octavia-housekeeping",
    "python3-ovn-octavia-provider",
  ],
  panels: { package: "python3-octavia-dashboard", file: "_1482_project_load_balancer_panel.py" },
  needs: ["rabbitmq", "ovn", "neutron"],
  apis: [
    {
      port: 9876,
      purpose: "Load Balancer API",
      endpoint: { type: "load-balancer", description: "OpenStack Load Balancing" },
      uwsgi: {
        unit: "octavia-api",
        program: "octavia-wsgi",
        preload: ["octavia.api.app"],
        loadPolicy: "from octavia.common import policy; policy.get_enforcer().load_rules()",
      },
    },
  ],
  hasCertificate: true,
  needsAdmin: "it changes the ports and floating IPs of all projects",
  daemons: ["octavia-driver-agent", "octavia-housekeeping"],
  // All its units share /run/octavia, which has the agent's sockets. systemd would delete it when any of them stops.
  unitOptions: ["RuntimeDirectoryPreserve=yes"],
  // The agent asks for Neutron's version once, when it starts, and uses wrong paths for ever if that fails. The API takes no version.
  files: (cloud) => ({
    ...(cloud.octavia.amphora && certificateFiles(cloud)),
    "/etc/systemd/system/octavia-driver-agent.service.d/neutron.conf": {
      content: lines(
        "[Service]",
        `Environment=OS_NEUTRON__ENDPOINT_OVERRIDE=${vipUrl(cloud, "internal", NEUTRON_PORT, "/v2.0")}`,
      ),
    },
  }),
  paths: [`${CERTIFICATES}-*`],
  restarts: {
    what: "Octavia's agent",
    notice: "load balancers keep working. A change of one at that moment may fail",
    apiCallsMayFail: true,
  },
  commands: ["octavia-db-manage"],
  schema: ["octavia-db-manage upgrade head"],
  options: { namespaces: ["octavia"], unlisted: ["healthcheck", "neutron", "ovn", "service_auth"] },
  conf: (cloud) => merged([sections(cloud), cloud.octavia.amphora ? amphoraSections(cloud) : {}]),
});

function sections(cloud: Cloud): IniSections {
  return {
    DEFAULT: { transport_url: transportUrl(cloud, "octavia") },
    api_settings: {
      default_provider_driver: cloud.octavia.defaultProvider,
      enabled_provider_drivers: providersOf(cloud),
      healthcheck_enabled: true,
    },
    controller_worker: { network_driver: "allowed_address_pairs_driver" },
    database: databaseSection(cloud, "octavia"),
    driver_agent: { enabled_provider_agents: "ovn" },
    // Without a backend, /healthcheck answers 204 from 2026.1 on.
    ...(hasEnvironment(cloud) && {
      healthcheck: {
        backends: "disable_by_file",
        disable_by_file_path: "/etc/octavia/healthcheck_disable",
      },
    }),
    keystone_authtoken: authtokenSection(cloud, "octavia"),
    // OVN's provider would take the public endpoint.
    neutron: {
      ...accountSection(cloud, "octavia"),
      endpoint_override: vipUrl(cloud, "internal", NEUTRON_PORT),
      valid_interfaces: "internal",
    },
    oslo_messaging_notifications: { driver: "noop" },
    oslo_messaging_rabbit: rabbitSection(cloud),
    oslo_middleware: { enable_proxy_headers_parsing: true },
    ovn: {
      ...ovnOptions(cloud, "octavia"),
      ovsdb_probe_interval: ovnProbeMs(cloud),
    },
    service_auth: accountSection(cloud, "octavia"),
  };
}

export const octavia: Service = {
  ...api,
  rare: true,
  unfinished,
  // The form for a pool lacks OVN's only algorithm, and has no setting for that.
  dashboardApache: (staticFolder, cloud) => [
    "LoadModule substitute_module /usr/lib/apache2/modules/mod_substitute.so",
    `<Directory ${staticFolder}/dashboard/js>`,
    "    SetOutputFilter SUBSTITUTE",
    "    SubstituteMaxLineLength 20M",
    `    Substitute "s|${ALGORITHMS}|${cloud.octavia.amphora ? `${ALGORITHMS},` : ""}'SOURCE_IP_PORT'|n"`,
    "</Directory>",
  ],
};
