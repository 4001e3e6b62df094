import type { Operations } from "../../core/operations";

export const METRICS_PORT = 15692;

export const operations: Operations = {
  metricsPort: METRICS_PORT,
  update: { scripts: ["rabbitmq/update.sh"] },
  alerts: [
    {
      name: "RabbitAlarm",
      query:
        "rabbitmq_alarms_memory_used_watermark{CLOUD} == 1 or rabbitmq_alarms_free_disk_space_watermark{CLOUD} == 1",
      minutes: 1,
      severity: "critical",
      summary: "RabbitMQ on $host blocks all senders",
      cause: "It has reached its limit of memory or disk.",
      remedy:
        "Look for a long queue with `rabbitmqctl list_queues --vhost NAME` in each of `list_vhosts`, or raise `rabbitmq.memoryHighWatermarkMiB`.",
    },
    {
      name: "RabbitMessagesWait",
      query: "sum by (cloud) (rabbitmq_queue_messages_unacked{CLOUD}) > 500",
      minutes: 15,
      severity: "warning",
      summary: "services don't finish their messages",
      cause: "A daemon hangs, or has too much work.",
      remedy:
        "`rabbitmqctl list_queues --vhost NAME name messages_unacknowledged` names its queue, in one of `list_vhosts`.",
    },
  ],
  graphs: [
    {
      title: "Messages a second",
      query: "sum by (host) (rate(rabbitmq_global_messages_received_total{CLOUD}[5m]))",
      by: "host",
      unit: "short",
    },
  ],
};
