# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
groups:
  - name: openstack-ha-north-5
    rules:
      - alert: HostDown
        expr: up{cloud="north-5",job="openstack-ha-exporters"} == 0
        for: 4m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: "{{ $labels.host }} doesn't answer"
          description: "The host is off or cut off, or its node exporter has stopped. Look at its console. If it stays away, set `state: absent`, or run `./cloud host replace HOST`."
          runbook_url: https://cloud.north.example:9090/user/#HostDown
      - alert: DiskAlmostFull
        expr: node_filesystem_avail_bytes{cloud="north-5",fstype!~"tmpfs|ramfs|efivarfs"} / node_filesystem_size_bytes < 0.05 and node_filesystem_readonly == 0
        for: 2m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: "{{ $labels.mountpoint }} on {{ $labels.host }} is almost full"
          description: Less than 5 % of a file system is free. Databases and queues stop on a full disk. Find what grows with `du -xh --max-depth=3`, and make room.
          runbook_url: https://cloud.north.example:9090/user/#DiskAlmostFull
      - alert: RunningOutOfRoom
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="capacity"})
        for: 20m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="capacity",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: A disk, Ceph, the compute hosts or a range of addresses is nearly used up, or will be in two weeks. Add more, or ask the projects to free some. The alert names what it is.
          runbook_url: https://cloud.north.example:9090/user/#RunningOutOfRoom
      - alert: MemoryLow
        expr: node_memory_MemAvailable_bytes{cloud="north-5"} / node_memory_MemTotal_bytes < 0.03
        for: 20m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.host }} has little memory left"
          description: Less than 3 % of the host's memory is available. Move servers away, or raise `nova.reservedHostMemoryMiB`.
          runbook_url: https://cloud.north.example:9090/user/#MemoryLow
      - alert: OutOfMemory
        expr: increase(node_vmstat_oom_kill{cloud="north-5"}[15m]) > 0
        for: 0m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: the kernel of {{ $labels.host }} killed a process
          description: The host ran out of memory. `journalctl -k -g oom` names the process. If it was a server, start it again.
          runbook_url: https://cloud.north.example:9090/user/#OutOfMemory
      - alert: ClockNotSet
        expr: node_timex_sync_status{cloud="north-5",clock="own"} == 0 or abs(node_timex_offset_seconds{cloud="north-5",clock="own"}) > 0.05
        for: 30m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: the clock of {{ $labels.host }} is not synchronized
          description: No time service sets the clock. Ceph needs it within 0.05 s. See `chronyc sources`, and check `time.enabled` and `time.servers`.
          runbook_url: https://cloud.north.example:9090/user/#ClockNotSet
      - alert: BondDegraded
        expr: node_bonding_active{cloud="north-5"} < node_bonding_slaves
        for: 4m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.master }} on {{ $labels.host }} has lost a link"
          description: A cable, port or switch has failed. The files in `/proc/net/bonding` name the port.
          runbook_url: https://cloud.north.example:9090/user/#BondDegraded
      - alert: NetworkErrors
        expr: rate(node_network_receive_errs_total{cloud="north-5"}[5m]) + rate(node_network_transmit_errs_total[5m]) > 1
        for: 20m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.device }} on {{ $labels.host }} has errors"
          description: A cable or transceiver is bad, or the MTUs differ. See `ip -s link`, and the switch's counters.
          runbook_url: https://cloud.north.example:9090/user/#NetworkErrors
      - alert: ConnectionTableFilling
        expr: node_nf_conntrack_entries{cloud="north-5"} / node_nf_conntrack_entries_limit > 0.8
        for: 10m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: the connection table of {{ $labels.host }} is nearly full
          description: Servers have very many connections. With a full table, the host drops new ones. Find the server with `ovs-appctl dpctl/dump-conntrack`, or raise `net.netfilter.nf_conntrack_max`.
          runbook_url: https://cloud.north.example:9090/user/#ConnectionTableFilling
      - alert: RaidDiskFailed
        expr: node_md_disks{cloud="north-5",state="failed"} > 0
        for: 0m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.device }} on {{ $labels.host }} has a failed disk"
          description: A disk of a software RAID has failed. See `/proc/mdstat`, and replace the disk.
          runbook_url: https://cloud.north.example:9090/user/#RaidDiskFailed
      - alert: JobFailed
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="job"})
        for: 0m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="job",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: The last run of a scheduled job, such as the purge of old rows, ended with an error. Correct the cause, then run `systemctl start UNIT` on the host.
          runbook_url: https://cloud.north.example:9090/user/#JobFailed
      - alert: ControllerFenced
        expr: time() - openstack_ha_fenced_time_seconds{cloud="north-5"} < 1800
        for: 0m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: Pacemaker fenced {{ $labels.target }}
          description: The controller stopped answering, or could not stop a resource. It returns by itself. Look for the reason with `journalctl -b -1` there.
          runbook_url: https://cloud.north.example:9090/user/#ControllerFenced
      - alert: ServiceDown
        expr: max by (cloud, proxy) (haproxy_backend_active_servers{cloud="north-5"} + haproxy_backend_backup_servers) == 0
        for: 2m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: "{{ $labels.proxy }} answers on no controller"
          description: An API or the database is down for all users. `./cloud status` shows what fails. Begin with mariadb, then keystone.
          runbook_url: https://cloud.north.example:9090/user/#ServiceDown
      - alert: ApiServerDown
        expr: min by (cloud, proxy, host) (label_replace(min by (cloud, proxy, server) (haproxy_server_status{cloud="north-5",state="DOWN",proxy!="mariadb"}), "host", "$1", "server", "(.*)")) == 1
        for: 6m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.proxy }} is down on {{ $labels.host }}"
          description: The API fails HAProxy's checks there. The other controllers serve its users. See `./cloud logs HOST SERVICE`. `./cloud drift --repair` starts it.
          runbook_url: https://cloud.north.example:9090/user/#ApiServerDown
      - alert: ApiErrors
        expr: sum by (cloud, proxy) (rate(haproxy_backend_http_responses_total{cloud="north-5",code="5xx"}[5m])) > 0.05 > 0.05 * sum by (cloud, proxy) (rate(haproxy_backend_http_responses_total{cloud="north-5"}[5m]))
        for: 10m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: requests to {{ $labels.proxy }} fail
          description: More than 5 % of the answers are errors of the server. Take a failed request's id from `./cloud logs HOST haproxy`, and follow it with `./cloud logs --request ID`.
          runbook_url: https://cloud.north.example:9090/user/#ApiErrors
      - alert: ApiRefusesRequests
        expr: sum by (cloud, proxy) (rate(haproxy_frontend_requests_denied_total{cloud="north-5"}[5m])) > 0.2
        for: 10m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: HAProxy refuses requests to {{ $labels.proxy }}
          description: The API gets more requests than it can serve, or a client keeps failing to log in. Find the client in `./cloud logs HOST haproxy`. If the load is wanted, give the API more workers (docs/sizing.md).
          runbook_url: https://cloud.north.example:9090/user/#ApiRefusesRequests
      - alert: CertificateExpires
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="certificate"})
        for: 0m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="certificate",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: A certificate ends within 30 days and in the last third of its life, or the controllers fail to renew the public one. If a renewal has failed, see `/var/log/openstack-ha/acme-renew.log` on the controller that the alert names. Otherwise run `./cloud certificate renew`, or replace the certificate's file. Then run `./cloud up`.
          runbook_url: https://cloud.north.example:9090/user/#CertificateExpires
      - alert: CertificateAboutToExpire
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="expiry"})
        for: 0m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="expiry",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: A certificate ends within 14 days and in the last sixth of its life. If the hosts' certificates expire, the cloud stops, and so do its alerts. If a renewal has failed, see `/var/log/openstack-ha/acme-renew.log` on the controller that the alert names. Otherwise run `./cloud certificate renew`, or replace the certificate's file. Then run `./cloud up`.
          runbook_url: https://cloud.north.example:9090/user/#CertificateAboutToExpire
      - alert: RabbitAlarm
        expr: rabbitmq_alarms_memory_used_watermark{cloud="north-5"} == 1 or rabbitmq_alarms_free_disk_space_watermark{cloud="north-5"} == 1
        for: 2m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: RabbitMQ on {{ $labels.host }} blocks all senders
          description: It has reached its limit of memory or disk. Look for a long queue with `rabbitmqctl list_queues --vhost NAME` in each of `list_vhosts`, or raise `rabbitmq.memoryHighWatermarkMiB`.
          runbook_url: https://cloud.north.example:9090/user/#RabbitAlarm
      - alert: RabbitMessagesWait
        expr: sum by (cloud) (rabbitmq_queue_messages_unacked{cloud="north-5"}) > 500
        for: 30m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: services don't finish their messages
          description: A daemon hangs, or has too much work. `rabbitmqctl list_queues --vhost NAME name messages_unacknowledged` names its queue, in one of `list_vhosts`.
          runbook_url: https://cloud.north.example:9090/user/#RabbitMessagesWait
      - alert: CephMetricsMissing
        expr: max by (cloud) (up{cloud="north-5",job="openstack-ha-ceph"}) == 0
        for: 6m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: no manager of Ceph has metrics
          description: Ceph has no active manager or no quorum, so its other alerts stay silent. See `ceph -s` on a storage host.
          runbook_url: https://cloud.north.example:9090/user/#CephMetricsMissing
      - alert: CephError
        expr: max by (cloud) (last_over_time(ceph_health_status{cloud="north-5"}[2m])) == 2
        for: 2m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: Ceph reports an error
          description: Data is damaged or out of reach, or an OSD is full. See `ceph health detail` on a storage host.
          runbook_url: https://cloud.north.example:9090/user/#CephError
      - alert: CephWarning
        expr: max by (cloud, name) (last_over_time(ceph_health_detail{cloud="north-5"}[2m])) == 1 and on (cloud) last_over_time(ceph_health_status{cloud="north-5"}[2m]) > 0
        for: 30m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: Ceph warns of {{ $labels.name }}
          description: Ceph has not repaired this by itself. See `ceph health detail` on a storage host.
          runbook_url: https://cloud.north.example:9090/user/#CephWarning
      - alert: CephMonitorDown
        expr: min by (cloud, ceph_daemon) (last_over_time(ceph_mon_quorum_status{cloud="north-5"}[2m])) == 0
        for: 6m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.ceph_daemon }} is out of quorum"
          description: The monitor has stopped, or its clock or disk is bad. Without a majority, all volumes stop. See `./cloud logs HOST ceph`.
          runbook_url: https://cloud.north.example:9090/user/#CephMonitorDown
      - alert: CephOsdDown
        expr: min by (cloud, ceph_daemon) (last_over_time(ceph_osd_up{cloud="north-5"}[2m])) == 0
        for: 6m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.ceph_daemon }} is down"
          description: Its disk or host has failed. `ceph osd tree` names the host. For a broken disk, see `./cloud host replace-disk --help`.
          runbook_url: https://cloud.north.example:9090/user/#CephOsdDown
      - alert: ComputeHostDisabled
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="disabled"})
        for: 480m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="disabled",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: "A person, Nova itself, an evacuation or an update has disabled the host, so it gets no servers. When it is repaired: `openstack compute service set --enable HOST nova-compute`."
          runbook_url: https://cloud.north.example:9090/user/#ComputeHostDisabled
      - alert: RequestsStuck
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="stuck"})
        for: 100m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="stuck",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: A server, volume or stack has made no progress for an hour. Look for its id in the service's logs. If nothing works on it, set its state to error.
          runbook_url: https://cloud.north.example:9090/user/#RequestsStuck
      - alert: BmcSilent
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="bmc"})
        for: 30m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="bmc",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: The BMC of a compute host doesn't report its power. If the host dies, its servers won't start elsewhere. Check the BMC's cable, address and password, or reset it with `ipmitool mc reset cold` on the host.
          runbook_url: https://cloud.north.example:9090/user/#BmcSilent
      - alert: NoTimeSource
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="time"})
        for: 120m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="time",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: The controllers reach no NTP server. The hosts agree with each other, but drift together. See `chronyc sources` on a controller, and check `time.servers`.
          runbook_url: https://cloud.north.example:9090/user/#NoTimeSource
      - alert: LogsNotShipped
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="logs"})
        for: 30m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="logs",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: The log server is down, or its certificate is not trusted. The host keeps `logs.queueMiB`. See `./cloud logs HOST logs`.
          runbook_url: https://cloud.north.example:9090/user/#LogsNotShipped
      - alert: BackupFails
        expr: count by (cloud, host) (openstack_ha_attention{cloud="north-5",topic="backup"})
        for: 0m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: '{{ $labels.host }} reports:{{ range printf `topk(5, openstack_ha_attention{cloud="north-5",topic="backup",host="%s"})` $labels.host | query }} {{ .Labels.text }}.{{ end }}'
          description: The last backup or its nightly check has failed, or is overdue. Correct the cause, then run `./cloud backup` and `./cloud backup --check`.
          runbook_url: https://cloud.north.example:9090/user/#BackupFails
      - alert: CheckFails
        expr: count by (cloud, host, service) (openstack_ha_check_failed{cloud="north-5"})
        for: 6m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: '{{ $labels.service }} on {{ $labels.host }} is not healthy{{ range printf `openstack_ha_check_failed{cloud="north-5",host="%s",service="%s"}` $labels.host $labels.service | query }}: {{ .Labels.text }}{{ end }}'
          description: A check of `./cloud status` fails, and the cloud has not repaired it. See `./cloud logs HOST SERVICE`. `./cloud drift --repair` starts what was stopped.
          runbook_url: https://cloud.north.example:9090/user/#CheckFails
      - alert: ChecksStopped
        expr: up{cloud="north-5",job="openstack-ha-exporters"} == 1 unless time() < openstack_ha_checks_due_time_seconds
        for: 20m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.host }} has stopped checking its services"
          description: The job that runs the checks fails or hangs, so other alerts stay silent. See `./cloud logs HOST exporters`.
          runbook_url: https://cloud.north.example:9090/user/#ChecksStopped
      - alert: MetricsMissing
        expr: up{cloud="north-5",job!~"openstack-ha-(ceph|exporters)"} == 0
        for: 6m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.job }} on {{ $labels.host }} has no metrics"
          description: The service or its exporter has stopped. See `./cloud status`.
          runbook_url: https://cloud.north.example:9090/user/#MetricsMissing
      - alert: DatabaseMemberDown
        expr: mysql_up{cloud="north-5"} == 0 or mysql_global_status_wsrep_ready{cloud="north-5"} == 0
        for: 6m
        labels:
          cloud: north-5
          severity: critical
        annotations:
          summary: MariaDB doesn't work on {{ $labels.host }}
          description: The member has stopped, or has no majority. See `pcs status` and `./cloud logs HOST mariadb`. After the repair, run `pcs resource cleanup galera`.
          runbook_url: https://cloud.north.example:9090/user/#DatabaseMemberDown
      - alert: DatabaseThrottled
        expr: rate(mysql_global_status_wsrep_flow_control_paused_ns{cloud="north-5"}[5m]) / 1e9 > 0.1
        for: 20m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: Galera holds up writes on {{ $labels.host }}
          description: A member applies writes too slowly, often because of its disk. Find the member with a growing `wsrep_local_recv_queue`.
          runbook_url: https://cloud.north.example:9090/user/#DatabaseThrottled
      - alert: DatabaseConnections
        expr: mysql_global_status_threads_connected{cloud="north-5"} / mysql_global_variables_max_connections > 0.8
        for: 10m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: MariaDB on {{ $labels.host }} has few connections left
          description: More than 80 % of them are in use. Raise `galera.maxConnections`.
          runbook_url: https://cloud.north.example:9090/user/#DatabaseConnections
      - alert: Heartbeat
        expr: vector(1)
        for: 0m
        labels:
          cloud: north-5
          severity: none
        annotations:
          summary: alerts work
          description: It always fires, and goes only to receivers of the type `heartbeat`. If it stops, all controllers are down or cut off.
          runbook_url: https://cloud.north.example:9090/user/#Heartbeat
      - alert: AlertsNotDelivered
        expr: sum by (cloud, host, integration) (rate(alertmanager_notifications_failed_total{cloud="north-5"}[5m])) > 0
        for: 30m
        labels:
          cloud: north-5
          severity: warning
        annotations:
          summary: "{{ $labels.host }} can't send alerts by {{ $labels.integration }}"
          description: A receiver is down, or refuses the secret. See `./cloud logs HOST prometheus`.
          runbook_url: https://cloud.north.example:9090/user/#AlertsNotDelivered
