import type { Operations } from "../../core/operations";

export const PORT = 9090;
export const ALERTS_PORT = 9093;

export const operations: Operations = {
  // Alertmanager's.
  metricsPort: ALERTS_PORT,
  alerts: [
    {
      name: "Heartbeat",
      query: "vector(1)",
      minutes: 0,
      severity: "none",
      summary: "alerts work",
      cause: "It always fires, and goes only to receivers of the type `heartbeat`.",
      remedy: "If it stops, all controllers are down or cut off.",
    },
    {
      name: "AlertsNotDelivered",
      query:
        "sum by (cloud, host, integration) (rate(alertmanager_notifications_failed_total{CLOUD}[5m])) > 0",
      minutes: 15,
      severity: "warning",
      summary: "$host can't send alerts by {{ $labels.integration }}",
      cause: "A receiver is down, or refuses the secret.",
      remedy: "See `./cloud logs HOST prometheus`.",
    },
  ],
};
