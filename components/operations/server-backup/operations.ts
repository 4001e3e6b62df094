import { noticed, type Operations } from "../../core/operations";

export const operations: Operations = {
  notices: { script: "server-backup/notices.sh" },
  alerts: [
    {
      name: "ServerBackupFails",
      ...noticed("server-backup"),
      minutes: 0,
      severity: "critical",
      cause:
        "The backup of a server or volume is overdue, or the job or its nightly check has failed.",
      remedy:
        "See `./cloud server-backup status`. Correct the cause, then run `./cloud server-backup now`.",
    },
    {
      name: "ServerUnprotected",
      ...noticed("unprotected"),
      minutes: 0,
      severity: "warning",
      cause: "A server or volume has a policy for backups, but a disk that isn't in Ceph.",
      remedy: "Move it to Ceph, or have its owner set its property `backup_policy` to `none`.",
    },
  ],
};
