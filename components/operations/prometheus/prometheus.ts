import { otherControllers } from "../../config";
import { type Check, withParams } from "../../core/document";
import { dropInPath, yaml } from "../../core/render";
import { type Service, type ServiceFiles, type Target, tcp, udp } from "../../core/service";
import { hostUrl, vipUrl } from "../../core/url";
import { withFlags } from "../exporters/daemon";
import { alertmanagerConf, receiverFiles, SECRETS } from "./alertmanager";
import { ALERTS_PORT, operations, PORT } from "./operations";
import { PAGE, pageFiles } from "./overview";
import { ruleGroups, scrapeConfigs } from "./rules";

const GOSSIP_PORT = 9094;
const CONF = "/etc/prometheus/prometheus.yml";
/** It sorts before CONF, so it is there when promtool checks that. */
const RULES = "/etc/prometheus/alerts.yml";
const ROUTES = "/etc/prometheus/alertmanager.yml";
const DAEMONS = ["prometheus", "prometheus-alertmanager"];
const UNITS = DAEMONS.map((name) => `${name}.service`);
const FILES = [CONF, ROUTES, RULES, ...DAEMONS.map(dropInPath)];

const check: Check = (_, { addresses }) => ({
  params: {
    units: UNITS,
    urls: [PORT, ALERTS_PORT].map((port) => hostUrl(addresses.management, port, "/-/ready")),
  },
  verify: "lib/verify-api.sh",
});

/** Prometheus, Alertmanager and the overview. */
export const prometheus: Service = {
  name: "prometheus",
  layer: "operations",
  roles: ["controller"],
  rare: true,
  when: ({ monitoring }) => monitoring.enabled && monitoring.prometheus,
  mode: "active/active",
  manager: "systemd",
  why: "each Prometheus scrapes all hosts, and tells all Alertmanagers. These agree on which one sends an alert",
  whenItDies: "the others go on. Its own graphs have a gap",
  health: "Prometheus and Alertmanager are ready",
  memoryMiB: 200,
  reserve: ({ hosts }) => ({ memoryMiB: 300 + 8 * hosts.length, cpus: 0.125 }),
  operations,
  packages: ["libjs-dygraphs", ...DAEMONS, "promtool"],
  units: UNITS,
  ports: [
    tcp(PORT, "overview and queries"),
    tcp(ALERTS_PORT, "Alertmanager"),
    ...[tcp, udp].map((port) => port(GOSSIP_PORT, "between the Alertmanagers")),
  ],
  frontends: [
    {
      name: "prometheus",
      port: PORT,
      vips: ["public"],
      mode: "http",
      check: "/-/ready",
      password: "monitoring",
    },
  ],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "Prometheus and Alertmanager",
      turns: true,
      notice: "nobody: the others send the alerts",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    configure: {
      content: (target) => ({
        files: { ...prometheusFiles(target), ...alertmanagerFiles(target), ...pageFiles(target) },
        directories: { [SECRETS]: { group: "prometheus", mode: "0750", purge: true } },
      }),
    },
    start: {
      // A new cloud would alert of all that has yet to start.
      after: ["keystone.start", "horizon.start", "mariadb-exporter.start", "rabbitmq.start"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: FILES, page: PAGE }),
        script: ["prometheus/library.sh", "lib/start-units.sh"],
      }),
    },
  },
};

function prometheusFiles({ cloud, host, peers, services }: Target): ServiceFiles {
  const targets = peers.map(({ addresses }) => `${addresses.management}:${ALERTS_PORT}`);
  return {
    [RULES]: {
      content: yaml(ruleGroups(cloud, services)),
      validate: ["promtool", "check", "rules", "{}"],
    },
    [CONF]: {
      content: yaml({
        global: { evaluation_interval: "30s", scrape_interval: "30s", scrape_timeout: "25s" },
        alerting: { alertmanagers: [{ static_configs: [{ targets }] }] },
        rule_files: [RULES],
        ...scrapeConfigs(cloud, services),
      }),
      validate: ["promtool", "check", "config", "{}"],
    },
    ...withFlags("prometheus", [
      `web.listen-address=${host.addresses.management}:${PORT}`,
      `web.external-url=${vipUrl(cloud, "public", PORT)}`,
      `web.user-assets=${PAGE}`,
      `storage.tsdb.retention.time=${cloud.monitoring.keepDays}d`,
      `storage.tsdb.retention.size=${cloud.monitoring.keepGiB}GB`,
    ]),
  };
}

function alertmanagerFiles({ cloud, host }: Target): ServiceFiles {
  const { management } = host.addresses;
  return {
    ...receiverFiles(cloud),
    [ROUTES]: {
      content: yaml(alertmanagerConf(cloud)),
      validate: ["amtool", "check-config", "{}"],
    },
    "/etc/prometheus/amtool.yml": {
      content: yaml({ "alertmanager.url": hostUrl(management, ALERTS_PORT) }),
    },
    ...withFlags("prometheus-alertmanager", [
      `web.listen-address=${management}:${ALERTS_PORT}`,
      // It has no pages on Debian, so the links in its messages lead to the overview.
      `web.external-url=${vipUrl(cloud, "public", PORT, "/user")}`,
      "web.route-prefix=/",
      `cluster.listen-address=${management}:${GOSSIP_PORT}`,
      ...otherControllers(cloud, host).map((address) => `cluster.peer=${address}:${GOSSIP_PORT}`),
    ]),
  };
}
