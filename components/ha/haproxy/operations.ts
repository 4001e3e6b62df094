import { X509Certificate } from "node:crypto";
import type { Cloud, HostConfig } from "../../config";
import { controllersRenew } from "../../config/security";
import { noticed, type Operations } from "../../core/operations";
import { certificatesEnd } from "../../secrets/versions";
import { listenAddress } from "../../core/ports";
import { offersTls } from "../../core/tls-stages";
import { WITH_CLUSTER } from "../pacemaker/operations";
import { PUBLIC_CERTIFICATE } from "./tls";

const METRICS_PORT = 8405;
const RENEW =
  "If a renewal has failed, see `/var/log/openstack-ha/acme-renew.log` on the controller that the alert names. Otherwise run `./cloud certificate renew`, or replace the certificate's file. Then run `./cloud up`.";

export const operations: Operations = {
  metricsPort: METRICS_PORT,
  notices: {
    script: "haproxy/notices.sh",
    params: (cloud) => ({
      certificates: certificates(cloud),
      renewed: controllersRenew(cloud.tls?.acme) ? PUBLIC_CERTIFICATE : "",
    }),
  },
  update: WITH_CLUSTER,
  alerts: [
    {
      name: "ServiceDown",
      query:
        "max by (cloud, proxy) (haproxy_backend_active_servers{CLOUD} + haproxy_backend_backup_servers) == 0",
      minutes: 1,
      severity: "critical",
      summary: "{{ $labels.proxy }} answers on no controller",
      cause: "An API or the database is down for all users.",
      remedy: "`./cloud status` shows what fails. Begin with mariadb, then keystone.",
    },
    {
      name: "ApiServerDown",
      query:
        'min by (cloud, proxy, host) (label_replace(min by (cloud, proxy, server) (haproxy_server_status{CLOUD,state="DOWN",proxy!="mariadb"}), "host", "$1", "server", "(.*)")) == 1',
      minutes: 3,
      severity: "warning",
      summary: "{{ $labels.proxy }} is down on $host",
      cause: "The API fails HAProxy's checks there. The other controllers serve its users.",
      remedy: "See `./cloud logs HOST SERVICE`. `./cloud drift --repair` starts it.",
    },
    {
      name: "ApiErrors",
      query:
        'sum by (cloud, proxy) (rate(haproxy_backend_http_responses_total{CLOUD,code="5xx"}[5m])) > 0.05 > 0.05 * sum by (cloud, proxy) (rate(haproxy_backend_http_responses_total{CLOUD}[5m]))',
      minutes: 5,
      severity: "warning",
      summary: "requests to {{ $labels.proxy }} fail",
      cause: "More than 5 % of the answers are errors of the server.",
      remedy:
        "Take a failed request's id from `./cloud logs HOST haproxy`, and follow it with `./cloud logs --request ID`.",
    },
    {
      name: "ApiRefusesRequests",
      query:
        "sum by (cloud, proxy) (rate(haproxy_frontend_requests_denied_total{CLOUD}[5m])) > 0.2",
      minutes: 5,
      severity: "warning",
      summary: "HAProxy refuses requests to {{ $labels.proxy }}",
      cause: "The API gets more requests than it can serve, or a client keeps failing to log in.",
      remedy:
        "Find the client in `./cloud logs HOST haproxy`. If the load is wanted, give the API more workers (docs/sizing.md).",
    },
    {
      name: "CertificateExpires",
      ...noticed("certificate"),
      minutes: 0,
      severity: "warning",
      cause:
        "A certificate ends within 30 days and in the last third of its life, or the controllers fail to renew the public one.",
      remedy: RENEW,
    },
    {
      name: "CertificateAboutToExpire",
      ...noticed("expiry"),
      minutes: 0,
      severity: "critical",
      cause:
        "A certificate ends within 14 days and in the last sixth of its life. If the hosts' certificates expire, the cloud stops, and so do its alerts.",
      remedy: RENEW,
    },
  ],
  graphs: [
    {
      title: "API requests a second",
      query:
        'sum by (proxy) (rate(haproxy_backend_http_responses_total{CLOUD,proxy!="prometheus"}[5m]))',
      by: "proxy",
      unit: "short",
    },
    {
      title: "API errors a second",
      query:
        'sum by (proxy) (rate(haproxy_backend_http_responses_total{CLOUD,code="5xx",proxy!="prometheus"}[5m]))',
      by: "proxy",
      unit: "short",
    },
    {
      title: "API response time",
      query:
        'max by (proxy) (haproxy_backend_response_time_average_seconds{CLOUD,proxy!~"mariadb.*|prometheus"})',
      by: "proxy",
      unit: "s",
    },
  ],
};

export function metricsFrontend(cloud: Cloud, host: HostConfig): string[] {
  return [
    `bind ${listenAddress(cloud, host)}:${METRICS_PORT}`,
    "mode http",
    "no log",
    "http-request use-service prometheus-exporter",
  ];
}

/** `START END OPTION` of each, with times in seconds since 1970. */
function certificates(cloud: Cloud): string[] {
  const { backup, hosts, ldap, logs, openid, security, tls } = cloud;
  const bmc = hosts.find((host) => host.bmc?.authority)?.bmc;
  const authorities = Object.entries({
    backup,
    "inventory.bmc": bmc,
    ldap,
    logs,
    openid,
    security,
    tls,
  }).map(([name, block]) => [`${name}.authority`, block?.authority] as const);
  const own = controllersRenew(tls?.acme) ? undefined : tls?.certificate;
  return [["tls.certificate", own] as const, ...authorities]
    .flatMap(([option, pem]) => {
      if (!pem) return [];
      const { validFrom, validTo } = new X509Certificate(pem);
      return `${Date.parse(validFrom) / 1000} ${Date.parse(validTo) / 1000} ${option}`;
    })
    .concat(
      offersTls(cloud)
        ? `0 ${certificatesEnd(cloud).getTime() / 1000} security.certificatesUntil`
        : [],
    );
}
