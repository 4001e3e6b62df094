import { type Cloud, presentHosts } from "../../config";
import { isWitness } from "../../config/rooms";
import { isEmptied, leavesCeph } from "../../config/storage";
import type { Alert } from "../../core/operations";
import { hostsRunning } from "../../core/runs-on";
import type { Service } from "../../core/service";
import { vipUrl } from "../../core/url";
import { identityPath, trustPath } from "../../security/identities";
import { peerPort } from "../../core/ports";
import { usesTls } from "../../core/tls-stages";
import { PORT } from "./operations";

/** What a Prometheus has to know of a cloud, be it the cloud's own or the site's. */

export const overviewUrl = (cloud: Cloud): string => vipUrl(cloud, "public", PORT, "/user/");

export const inCloud = ({ stack }: Cloud, query: string): string =>
  query.replaceAll("CLOUD", `cloud="${stack}"`);

export const alertsOf = (services: readonly Service[]): Alert[] =>
  services.flatMap(({ operations }) => operations?.alerts ?? []);

export function scraperTls(
  cloud: Cloud,
  identity = identityPath("scraper", "prometheus"),
  trust = trustPath("hosts"),
): object {
  return usesTls(cloud)
    ? { scheme: "https", tls_config: { ca_file: trust, cert_file: identity, key_file: identity } }
    : {};
}

export function scrapeConfigs(
  cloud: Cloud,
  services: readonly Service[],
  tls = scraperTls(cloud),
): object {
  // A lab's hosts have the machine's clock.
  const labels = { cloud: cloud.stack, ...(cloud.backend !== "lab" && { clock: "own" }) };
  const jobs = services.flatMap((service) => {
    const port = service.operations?.metricsPort;
    if (port === undefined) return [];
    const hosts = presentHosts(hostsRunning(cloud, service)).filter(
      (host) =>
        !isEmptied(host) &&
        // Only a host with OSDs has one of Ceph's managers.
        !(service.name === "ceph" && (leavesCeph(host) || isWitness(host))),
    );
    return {
      job_name: `openstack-ha-${service.name}`,
      ...tls,
      static_configs: hosts.map(({ addresses, name }) => ({
        targets: [`${addresses.management}:${peerPort(cloud, port)}`],
        labels: { ...labels, host: name },
      })),
    };
  });
  return { scrape_configs: jobs };
}

export function ruleGroups(cloud: Cloud, services: readonly Service[]): object {
  const rules = alertsOf(services).map(
    ({ cause, minutes, name, query, remedy, severity, summary }) => ({
      alert: name,
      expr: inCloud(cloud, query),
      for: `${minutes * cloud.timeFactor}m`,
      labels: { cloud: cloud.stack, severity },
      annotations: {
        summary: inCloud(cloud, summary).replaceAll("$host", () => "{{ $labels.host }}"),
        description: `${cause} ${remedy}`,
        ...(cloud.monitoring.prometheus && { runbook_url: `${overviewUrl(cloud)}#${name}` }),
      },
    }),
  );
  const records = services
    .flatMap(({ operations }) => operations?.records ?? [])
    .map(({ name, query }) => ({ record: name, expr: inCloud(cloud, query) }));
  return { groups: [{ name: `openstack-ha-${cloud.stack}`, rules: [...records, ...rules] }] };
}
