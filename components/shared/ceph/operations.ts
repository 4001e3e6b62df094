import { type Cloud, hostsWith } from "../../config";
import { COPIES_IN_A_ROOM, spreadOver } from "../../config/rooms";
import type { Operations } from "../../core/operations";
import { clusterOf } from "../ceph-client/cluster";

/** The pools in which Glance and Cinder use the trash. */
export function purgedPools(cloud: Cloud): string[] {
  const { pools, tiers } = clusterOf(cloud);
  return [...Object.values(pools), ...tiers.map(({ pool }) => pool)].filter(
    (pool) => pool !== pools.vms,
  );
}

/** Where the copies go, for notices.sh. A place is a host, a rack or a room. */
function layoutOf(cloud: Cloud): string {
  const [{ ceph }, over] = [cloud, spreadOver(cloud)];
  const hostsInPlace = over === "room" ? COPIES_IN_A_ROOM : 1;
  const hosts = hostsWith(cloud, "storage");
  return JSON.stringify({
    byClass: ceph.deviceClass !== undefined,
    byDomain: over !== "host",
    domains: Object.fromEntries(hosts.map(({ failureDomain, name }) => [name, failureDomain])),
    hostsInPlace,
    places: ceph.replicas / hostsInPlace,
  });
}

export const operations: Operations = {
  metricsPort: 9283,
  notices: {
    script: "ceph/notices.sh",
    params: (cloud) => ({ layout: layoutOf(cloud), purged: purgedPools(cloud) }),
  },
  backup: { script: "ceph/backup.sh" },
  update: { scripts: ["ceph/update.sh"] },
  // The manager's exporter restarts whenever it reconnects to a monitor. A missed scrape must not end an alert.
  alerts: [
    {
      name: "CephMetricsMissing",
      // Only the active manager has to answer.
      query: 'max by (cloud) (up{CLOUD,job="openstack-ha-ceph"}) == 0',
      minutes: 3,
      severity: "critical",
      summary: "no manager of Ceph has metrics",
      cause: "Ceph has no active manager or no quorum, so its other alerts stay silent.",
      remedy: "See `ceph -s` on a storage host.",
    },
    {
      name: "CephError",
      query: "max by (cloud) (last_over_time(ceph_health_status{CLOUD}[2m])) == 2",
      minutes: 1,
      severity: "critical",
      summary: "Ceph reports an error",
      cause: "Data is damaged or out of reach, or an OSD is full.",
      remedy: "See `ceph health detail` on a storage host.",
    },
    {
      name: "CephWarning",
      query:
        "max by (cloud, name) (last_over_time(ceph_health_detail{CLOUD}[2m])) == 1 and on (cloud) last_over_time(ceph_health_status{CLOUD}[2m]) > 0",
      minutes: 15,
      severity: "warning",
      summary: "Ceph warns of {{ $labels.name }}",
      cause: "Ceph has not repaired this by itself.",
      remedy: "See `ceph health detail` on a storage host.",
    },
    {
      name: "CephMonitorDown",
      query: "min by (cloud, ceph_daemon) (last_over_time(ceph_mon_quorum_status{CLOUD}[2m])) == 0",
      minutes: 3,
      severity: "warning",
      summary: "{{ $labels.ceph_daemon }} is out of quorum",
      cause:
        "The monitor has stopped, or its clock or disk is bad. Without a majority, all volumes stop.",
      remedy: "See `./cloud logs HOST ceph`.",
    },
    {
      name: "CephOsdDown",
      query: "min by (cloud, ceph_daemon) (last_over_time(ceph_osd_up{CLOUD}[2m])) == 0",
      minutes: 3,
      severity: "warning",
      summary: "{{ $labels.ceph_daemon }} is down",
      cause: "Its disk or host has failed.",
      remedy:
        "`ceph osd tree` names the host. For a broken disk, see `./cloud host replace-disk --help`.",
    },
  ],
  graphs: [
    {
      title: "Ceph's reads and writes",
      query:
        "sum by (name) ((rate(ceph_pool_rd_bytes{CLOUD}[5m]) + rate(ceph_pool_wr_bytes[5m])) * on (instance, pool_id) group_left (name) ceph_pool_metadata)",
      by: "name",
      unit: "Bps",
    },
  ],
};
