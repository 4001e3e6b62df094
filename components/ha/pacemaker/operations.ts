import type { Operations } from "../../core/operations";

/** The host leaves the cluster for an update, so that Pacemaker moves the VIPs in order, and takes no restart for a failure. */
export const WITH_CLUSTER = {
  scripts: ["pacemaker/update.sh"],
  stops: ["pacemaker", "haproxy", "mariadb", "manila-share"],
};

export const operations: Operations = {
  notices: { script: "pacemaker/notices.sh" },
  update: WITH_CLUSTER,
  alerts: [
    {
      name: "ControllerFenced",
      query: "time() - openstack_ha_fenced_time_seconds{CLOUD} < 1800",
      minutes: 0,
      severity: "warning",
      summary: "Pacemaker fenced {{ $labels.target }}",
      cause: "The controller stopped answering, or could not stop a resource.",
      remedy: "It returns by itself. Look for the reason with `journalctl -b -1` there.",
    },
  ],
};
