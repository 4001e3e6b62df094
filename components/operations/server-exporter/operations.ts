import type { Graph, Operations } from "../../core/operations";

export const PORT = 9177;

/** Chosen: as many as a legend has room for. */
const SHOWN = 5;
const SERVER = "cloud, server, project, name";

/** @param at A modifier of PromQL for each selector. */
type Measure = (at: string) => string;

const series = (metric: string): string => `openstack_ha_server_${metric}{CLOUD}`;

/** Of all its devices, and of both hosts after a migration. */
const perSecond =
  (...metrics: readonly string[]): Measure =>
  (at) =>
    metrics.map((each) => `sum by (${SERVER}) (rate(${series(each)}[5m]${at}))`).join(" + ");

const level =
  (metric: string): Measure =>
  (at) =>
    `max by (${SERVER}) (${series(metric)}${at})`;

/** Those that lead at the graph's end. The leaders of each moment would be hundreds of lines. */
function busiest(what: string, unit: Graph["unit"], measure: Measure): Graph {
  const leaders = `topk(${SHOWN}, ${measure(" @ end()")})`;
  return {
    title: `Busiest servers: ${what}`,
    query: `label_join((${measure("")}) and on (server) ${leaders}, "title", "/", "project", "name")`,
    by: "title",
    unit,
  };
}

const headroom = (what: "memory" | "processors"): Graph => ({
  title: `Headroom: ${what}`,
  query: `100 * min by (cloud, name) (openstack_ha_host_free_ratio{CLOUD,what="${what}"})`,
  by: "name",
  unit: "percent",
});

/** During a migration, both hosts report the server, and it runs on one. */
const CORES_NOW = `max by (cloud, server) (irate(${series("cpu_seconds_total")}[2m]))`;

export const operations: Operations = {
  metricsPort: PORT,
  records: [
    {
      name: "openstack_ha:server_cpu_cores",
      // rate() over five minutes would count the time before a start, and a gap in a migration, as idle.
      query: `avg_over_time((${CORES_NOW})[5m:30s]) and ${CORES_NOW}`,
    },
  ],
  graphs: [
    busiest("processors", "short", perSecond("cpu_seconds_total")),
    busiest(
      "stolen time",
      "percent",
      (at) => `100 * ${perSecond("stolen_seconds_total")(at)} / ${level("vcpus")(at)}`,
    ),
    busiest("GiB of memory", "short", (at) => `${level("memory_resident_bytes")(at)} / 2^30`),
    busiest("disks", "Bps", perSecond("disk_read_bytes_total", "disk_written_bytes_total")),
    busiest(
      "network",
      "Bps",
      perSecond("network_received_bytes_total", "network_sent_bytes_total"),
    ),
    headroom("memory"),
    headroom("processors"),
  ],
};
