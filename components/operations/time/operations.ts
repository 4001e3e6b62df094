import { noticed, type Operations } from "../../core/operations";

export const operations: Operations = {
  notices: { script: "time/notices.sh" },
  update: { units: ["chrony.service"] },
  alerts: [
    {
      name: "NoTimeSource",
      ...noticed("time"),
      minutes: 60,
      severity: "warning",
      cause:
        "The controllers reach no NTP server. The hosts agree with each other, but drift together.",
      remedy: "See `chronyc sources` on a controller, and check `time.servers`.",
    },
  ],
};
