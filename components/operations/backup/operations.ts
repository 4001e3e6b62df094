import { noticed, type Operations } from "../../core/operations";

export const operations: Operations = {
  notices: { script: "backup/notices.sh", params: ({ backup }) => ({ hours: backup!.everyHours }) },
  alerts: [
    {
      name: "BackupFails",
      ...noticed("backup"),
      minutes: 0,
      severity: "critical",
      cause: "The last backup or its nightly check has failed, or is overdue.",
      remedy: "Correct the cause, then run `./cloud backup` and `./cloud backup --check`.",
    },
  ],
  graphs: [
    {
      title: "Age of the last good backup and check",
      query: "time() - max by (kind) (openstack_ha_backup_time_seconds{CLOUD})",
      by: "kind",
      unit: "s",
    },
  ],
};
