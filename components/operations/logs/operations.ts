import { noticed, type Operations } from "../../core/operations";

export const operations: Operations = {
  notices: { script: "logs/notices.sh" },
  alerts: [
    {
      name: "LogsNotShipped",
      ...noticed("logs"),
      minutes: 15,
      severity: "warning",
      cause:
        "The log server is down, or its certificate is not trusted. The host keeps `logs.queueMiB`.",
      remedy: "See `./cloud logs HOST logs`.",
    },
  ],
};
