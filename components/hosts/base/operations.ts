import { noticed, type Operations } from "../../core/operations";

export const operations: Operations = {
  notices: { script: "base/notices.sh" },
  update: { packages: ["openssh-server"], units: ["ssh.service"] },
  alerts: [
    {
      name: "HostDown",
      query: 'up{CLOUD,job="openstack-ha-exporters"} == 0',
      minutes: 2,
      severity: "critical",
      summary: "$host doesn't answer",
      cause: "The host is off or cut off, or its node exporter has stopped.",
      remedy:
        "Look at its console. If it stays away, set `state: absent`, or run `./cloud host replace HOST`.",
    },
    {
      name: "DiskAlmostFull",
      query:
        'node_filesystem_avail_bytes{CLOUD,fstype!~"tmpfs|ramfs|efivarfs"} / node_filesystem_size_bytes < 0.05 and node_filesystem_readonly == 0',
      minutes: 1,
      severity: "critical",
      summary: "{{ $labels.mountpoint }} on $host is almost full",
      cause: "Less than 5 % of a file system is free. Databases and queues stop on a full disk.",
      remedy: "Find what grows with `du -xh --max-depth=3`, and make room.",
    },
    {
      name: "RunningOutOfRoom",
      ...noticed("capacity"),
      minutes: 10,
      severity: "warning",
      cause:
        "A disk, Ceph, the compute hosts or a range of addresses is nearly used up, or will be in two weeks.",
      remedy: "Add more, or ask the projects to free some. The alert names what it is.",
    },
    {
      name: "MemoryLow",
      query: "node_memory_MemAvailable_bytes{CLOUD} / node_memory_MemTotal_bytes < 0.03",
      minutes: 10,
      severity: "warning",
      summary: "$host has little memory left",
      cause: "Less than 3 % of the host's memory is available.",
      remedy: "Move servers away, or raise `nova.reservedHostMemoryMiB`.",
    },
    {
      name: "OutOfMemory",
      query: "increase(node_vmstat_oom_kill{CLOUD}[15m]) > 0",
      minutes: 0,
      severity: "warning",
      summary: "the kernel of $host killed a process",
      cause: "The host ran out of memory.",
      remedy: "`journalctl -k -g oom` names the process. If it was a server, start it again.",
    },
    {
      name: "ClockNotSet",
      query:
        'node_timex_sync_status{CLOUD,clock="own"} == 0 or abs(node_timex_offset_seconds{CLOUD,clock="own"}) > 0.05',
      minutes: 15,
      severity: "warning",
      summary: "the clock of $host is not synchronized",
      cause: "No time service sets the clock. Ceph needs it within 0.05 s.",
      remedy: "See `chronyc sources`, and check `time.enabled` and `time.servers`.",
    },
    {
      name: "BondDegraded",
      query: "node_bonding_active{CLOUD} < node_bonding_slaves",
      minutes: 2,
      severity: "warning",
      summary: "{{ $labels.master }} on $host has lost a link",
      cause: "A cable, port or switch has failed.",
      remedy: "The files in `/proc/net/bonding` name the port.",
    },
    {
      name: "NetworkErrors",
      query:
        "rate(node_network_receive_errs_total{CLOUD}[5m]) + rate(node_network_transmit_errs_total[5m]) > 1",
      minutes: 10,
      severity: "warning",
      summary: "{{ $labels.device }} on $host has errors",
      cause: "A cable or transceiver is bad, or the MTUs differ.",
      remedy: "See `ip -s link`, and the switch's counters.",
    },
    {
      name: "ConnectionTableFilling",
      query: "node_nf_conntrack_entries{CLOUD} / node_nf_conntrack_entries_limit > 0.8",
      minutes: 5,
      severity: "warning",
      summary: "the connection table of $host is nearly full",
      cause: "Servers have very many connections. With a full table, the host drops new ones.",
      remedy:
        "Find the server with `ovs-appctl dpctl/dump-conntrack`, or raise `net.netfilter.nf_conntrack_max`.",
    },
    {
      name: "RaidDiskFailed",
      query: 'node_md_disks{CLOUD,state="failed"} > 0',
      minutes: 0,
      severity: "warning",
      summary: "{{ $labels.device }} on $host has a failed disk",
      cause: "A disk of a software RAID has failed.",
      remedy: "See `/proc/mdstat`, and replace the disk.",
    },
    {
      name: "JobFailed",
      ...noticed("job"),
      minutes: 0,
      severity: "warning",
      cause: "The last run of a scheduled job, such as the purge of old rows, ended with an error.",
      remedy: "Correct the cause, then run `systemctl start UNIT` on the host.",
    },
  ],
  graphs: [
    {
      title: "Processors in use, busiest hosts",
      query:
        'topk(10, 100 * (1 - avg by (host) (rate(node_cpu_seconds_total{CLOUD,mode="idle"}[5m]))))',
      by: "host",
      unit: "percent",
    },
    {
      title: "Memory in use, fullest hosts",
      query:
        "topk(10, 100 * (1 - node_memory_MemAvailable_bytes{CLOUD} / node_memory_MemTotal_bytes))",
      by: "host",
      unit: "percent",
    },
    {
      title: "Capacity in use",
      query: "topk(10, 100 * max by (what) (openstack_ha_used_ratio{CLOUD}))",
      by: "what",
      unit: "percent",
    },
  ],
};
