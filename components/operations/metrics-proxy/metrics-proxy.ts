import { runsOn } from "../../core/runs-on";
import type { Service } from "../../core/service";
import { section } from "../../ha/haproxy/section";
import { offered, proxyService } from "../../ha/tls-proxy/proxy";
import { identityPath, trustPath } from "../../security/identities";
import { metricsPorts } from "../../core/ports";
import { offersTls } from "../../core/tls-stages";

const FILES = [identityPath("host"), trustPath("scrapers")] as const;

/** TLS for all metrics of a host. */
export const metricsProxy: Service = {
  ...proxyService("metrics-proxy", FILES, (target) =>
    target.services
      .filter((service) => runsOn(target.host, service))
      .flatMap((service) =>
        metricsPorts(target.cloud, service).map(({ port }) =>
          section(`listen ${service.name}`, offered(target, port, ...FILES)),
        ),
      ),
  ),
  layer: "operations",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  rare: true,
  when: (cloud) => offersTls(cloud) && cloud.monitoring.enabled,
  mode: "per host",
  why: "exporters listen on loopback, and it offers them to Prometheus with TLS",
  whenItDies: "systemd restarts it",
};
