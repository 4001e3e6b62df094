import { otherControllers } from "../../config";
import { type Check, withParams } from "../../core/document";
import { dropInPath, yaml } from "../../util/render";
import {
  CONTROLLERS_ONLY,
  PROXIED,
  type Service,
  type ServiceFiles,
  type Target,
  tcp,
  udp,
} from "../../core/service";
import { localUrl, vipUrl } from "../../core/url";
import {
  identityFile,
  identityPath,
  tlsSecrets,
  TRUST_CONTROLLERS,
} from "../../security/identities";
import { listenAddress, peerPort } from "../../core/ports";
import { usesTls } from "../../core/tls-stages";
import { withFlags } from "../exporters/daemon";
import { alertmanagerConf, receiverFiles, SECRETS } from "./alertmanager";
import { ALERTS_PORT, operations, PORT } from "./operations";
import { PAGE, pageFiles } from "./overview";
import { ruleGroups, scrapeConfigs, scraperTls } from "./rules";

const GOSSIP_PORT = 9094;
const CONF = "/etc/prometheus/prometheus.yml";
/** It sorts before CONF, so it is there when promtool checks that. */
const RULES = "/etc/prometheus/alerts.yml";
const ROUTES = "/etc/prometheus/alertmanager.yml";
const DAEMONS = ["prometheus", "prometheus-alertmanager"];
const UNITS = DAEMONS.map((name) => `${name}.service`);
const GOSSIP_TLS = "/etc/prometheus/alertmanager-tls.yml";
const IDENTITY = identityPath("controller", "prometheus");
const FILES = [CONF, IDENTITY, ROUTES, RULES, TRUST_CONTROLLERS, ...DAEMONS.map(dropInPath)];

const check: Check = (cloud, host) => ({
  params: {
    units: UNITS,
    urls: [PORT, ALERTS_PORT].map((port) => localUrl(cloud, host, port, "/-/ready")),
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
    tcp(PORT, "overview and queries", PROXIED),
    tcp(ALERTS_PORT, "Alertmanager", PROXIED),
    ...[tcp, udp].map((port) => port(GOSSIP_PORT, "between the Alertmanagers", CONTROLLERS_ONLY)),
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
      // A new cloud or host would alert of all that has yet to start.
      afterAll: [
        "exporters.start",
        "mariadb-exporter.start",
        "metrics-proxy.start",
        "server-exporter.start",
      ],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: FILES, page: PAGE }),
        secrets: tlsSecrets(cloud, host),
        script: ["prometheus/library.sh", "lib/start-units.sh"],
      }),
    },
  },
};

function prometheusFiles({ cloud, host, peers, services }: Target): ServiceFiles {
  const targets = peers.map(
    ({ addresses }) => `${addresses.management}:${peerPort(cloud, ALERTS_PORT)}`,
  );
  return {
    ...identityFile(cloud, host, "scraper", "prometheus"),
    [RULES]: {
      content: yaml(ruleGroups(cloud, services)),
      validate: ["promtool", "check", "rules", "{}"],
    },
    [CONF]: {
      content: yaml({
        global: { evaluation_interval: "30s", scrape_interval: "30s", scrape_timeout: "25s" },
        alerting: { alertmanagers: [{ ...scraperTls(cloud), static_configs: [{ targets }] }] },
        rule_files: [RULES],
        ...scrapeConfigs(cloud, services),
      }),
      validate: ["promtool", "check", "config", "{}"],
      // promtool looks for the certificate.
      ...(usesTls(cloud) && { last: true }),
    },
    ...withFlags("prometheus", [
      `web.listen-address=${listenAddress(cloud, host)}:${PORT}`,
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
    ...identityFile(cloud, host, "controller", "prometheus"),
    ...(usesTls(cloud) && { [GOSSIP_TLS]: { content: gossipTls() } }),
    [ROUTES]: {
      content: yaml(alertmanagerConf(cloud)),
      validate: ["amtool", "check-config", "{}"],
    },
    "/etc/prometheus/amtool.yml": {
      content: yaml({ "alertmanager.url": localUrl(cloud, host, ALERTS_PORT) }),
    },
    ...withFlags("prometheus-alertmanager", [
      `web.listen-address=${listenAddress(cloud, host)}:${ALERTS_PORT}`,
      // It has no pages on Debian, so the links in its messages lead to the overview.
      `web.external-url=${vipUrl(cloud, "public", PORT, "/user")}`,
      "web.route-prefix=/",
      ...(usesTls(cloud) ? [`cluster.tls-config=${GOSSIP_TLS}`] : []),
      `cluster.listen-address=${management}:${GOSSIP_PORT}`,
      ...otherControllers(cloud, host).map((address) => `cluster.peer=${address}:${GOSSIP_PORT}`),
    ]),
  };
}

function gossipTls(): string {
  const own = { cert_file: IDENTITY, key_file: IDENTITY };
  return yaml({
    tls_client_config: { ...own, ca_file: TRUST_CONTROLLERS },
    tls_server_config: {
      ...own,
      client_auth_type: "RequireAndVerifyClientCert",
      client_ca_file: TRUST_CONTROLLERS,
    },
  });
}
