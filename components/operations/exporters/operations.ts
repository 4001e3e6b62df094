import type { Operations } from "../../core/operations";

export const PORT = 9100;

export const operations: Operations = {
  metricsPort: PORT,
  alerts: [
    {
      name: "CheckFails",
      query: "count by (cloud, host, service) (openstack_ha_check_failed{CLOUD})",
      minutes: 3,
      severity: "critical",
      summary:
        '{{ $labels.service }} on $host is not healthy{{ range printf `openstack_ha_check_failed{CLOUD,host="%s",service="%s"}` $labels.host $labels.service | query }}: {{ .Labels.text }}{{ end }}',
      cause: "A check of `./cloud status` fails, and the cloud has not repaired it.",
      remedy: "See `./cloud logs HOST SERVICE`. `./cloud drift --repair` starts what was stopped.",
    },
    {
      name: "ChecksStopped",
      query:
        'up{CLOUD,job="openstack-ha-exporters"} == 1 unless time() < openstack_ha_checks_due_time_seconds',
      minutes: 10,
      severity: "warning",
      summary: "$host has stopped checking its services",
      cause: "The job that runs the checks fails or hangs, so other alerts stay silent.",
      remedy: "See `./cloud logs HOST exporters`.",
    },
    {
      name: "MetricsMissing",
      query: 'up{CLOUD,job!~"openstack-ha-(ceph|exporters)"} == 0',
      minutes: 3,
      severity: "warning",
      summary: "{{ $labels.job }} on $host has no metrics",
      cause: "The service or its exporter has stopped.",
      remedy: "See `./cloud status`.",
    },
  ],
  graphs: [
    {
      title: "Failed checks",
      query: "sum by (cloud) (openstack_ha_checks_failed{CLOUD})",
      by: "cloud",
      unit: "short",
    },
  ],
};
