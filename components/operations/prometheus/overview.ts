import type { Cloud } from "../../config";
import { scriptFile, sortedJson } from "../../core/document";
import type { Graph } from "../../core/operations";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { alertsOf, inCloud } from "./rules";

/** The services' graphs, as a page that Prometheus serves and as a dashboard for Grafana, which Debian lacks. */

export const PAGE = "/usr/local/share/openstack-ha/overview";

function graphsOf(cloud: Cloud, services: readonly Service[]): Graph[] {
  return services
    .flatMap(({ operations }) => operations?.graphs ?? [])
    .map((graph) => ({ ...graph, query: inCloud(cloud, graph.query) }));
}

export function pageFiles({ cloud, services }: Target): ServiceFiles {
  const alerts = alertsOf(services).map(({ cause, name, remedy }) => ({ cause, name, remedy }));
  return {
    [`${PAGE}/cloud.json`]: {
      content: sortedJson({ alerts, graphs: graphsOf(cloud, services), name: cloud.stack }),
    },
    ...Object.fromEntries(
      ["index.html", "page.css", "page.js"].map((name) => [
        `${PAGE}/${name}`,
        { content: scriptFile(`prometheus/page/${name}`) },
      ]),
    ),
  };
}

export function grafanaDashboard(cloud: Cloud, services: readonly Service[]): object {
  const datasource = { type: "prometheus", uid: "${source}" };
  return {
    title: `OpenStack ${cloud.stack}`,
    schemaVersion: 39,
    refresh: "1m",
    time: { from: "now-6h", to: "now" },
    templating: { list: [{ name: "source", type: "datasource", query: "prometheus" }] },
    panels: graphsOf(cloud, services).map(({ by, query, title, unit }, i) => ({
      id: i + 1,
      type: "timeseries",
      title,
      datasource,
      gridPos: { x: 8 * (i % 3), y: 8 * Math.floor(i / 3), w: 8, h: 8 },
      fieldConfig: { defaults: { min: 0, unit }, overrides: [] },
      targets: [{ refId: "A", expr: query, legendFormat: `{{${by}}}` }],
    })),
  };
}
