import { spawnSync } from "node:child_process";
import test from "ava";
import { stringify } from "yaml";
import { alertsOf, ruleGroups } from "../../components/operations/prometheus/rules";
import { BUILT_IN } from "../../components/services";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";
import { room } from "./support/runner";

// promtool runs each rule on five hours of a healthy cloud, of a sick one, and of a sick cloud with another name.

/** Series as `NAME{LABELS} HEALTHY [SICK]`. `0+5` grows by 5 a minute, and `_` is absent. */
const noticed = (topic: string) => [`openstack_ha_attention{topic="${topic}",text="it"} _ 1`];
const CASES: Record<string, string[]> = {
  HostDown: ['up{job="openstack-ha-exporters"} 1 0', 'up{job="openstack-ha-ceph"} 0'],
  DiskAlmostFull: [
    "node_filesystem_avail_bytes{} 6 4",
    "node_filesystem_size_bytes{} 100",
    "node_filesystem_readonly{} 0",
  ],
  RunningOutOfRoom: noticed("capacity"),
  MemoryLow: ["node_memory_MemAvailable_bytes{} 4 2", "node_memory_MemTotal_bytes{} 100"],
  OutOfMemory: ["node_vmstat_oom_kill{} 3 3+1"],
  ClockNotSet: ['node_timex_offset_seconds{clock="own"} 0.01 -0.2', "node_timex_sync_status{} 0"],
  BondDegraded: ["node_bonding_active{} 2 1", "node_bonding_slaves{} 2"],
  NetworkErrors: [
    "node_network_receive_errs_total{} 0+1 0+100",
    "node_network_transmit_errs_total{} 0",
  ],
  ConnectionTableFilling: [
    "node_nf_conntrack_entries{} 79 81",
    "node_nf_conntrack_entries_limit{} 100",
  ],
  RaidDiskFailed: ['node_md_disks{state="failed"} 0 1', 'node_md_disks{state="active"} 2'],
  JobFailed: noticed("job"),
  ControllerFenced: ["openstack_ha_fenced_time_seconds{} 0 17000"],
  ServiceDown: ["haproxy_backend_active_servers{} 0", "haproxy_backend_backup_servers{} 1 0"],
  ApiServerDown: [
    'haproxy_server_status{state="DOWN",proxy="nova",server="ctl2"} 0 1',
    'haproxy_server_status{state="DOWN",proxy="mariadb",server="ctl2"} 1',
  ],
  ApiErrors: [
    'haproxy_backend_http_responses_total{code="5xx"} 0+10 0+100',
    'haproxy_backend_http_responses_total{code="2xx"} 0+1000',
  ],
  ApiRefusesRequests: ["haproxy_frontend_requests_denied_total{} 0+5 0+100"],
  CertificateExpires: noticed("certificate"),
  CertificateAboutToExpire: noticed("expiry"),
  RabbitAlarm: ["rabbitmq_alarms_memory_used_watermark{} 0 1"],
  RabbitMessagesWait: ["rabbitmq_queue_messages_unacked{} 20 900"],
  SecretsExposed: noticed("exposed"),
  CephMetricsMissing: [
    'up{job="openstack-ha-ceph",instance="active"} 1 0',
    'up{job="openstack-ha-ceph",instance="standby"} 0',
  ],
  CephError: ["ceph_health_status{} 1 2"],
  CephWarning: ['ceph_health_detail{name="OSD_DOWN"} 1', "ceph_health_status{} 0 1"],
  CephMonitorDown: ["ceph_mon_quorum_status{} 1 0"],
  CephOsdDown: ["ceph_osd_up{} 1 0"],
  ComputeHostDisabled: noticed("disabled"),
  AmphoraeNeedAttention: noticed("amphorae"),
  RequestsStuck: noticed("stuck"),
  BmcSilent: noticed("bmc"),
  NoTimeSource: noticed("time"),
  LogsNotShipped: noticed("logs"),
  BackupFails: noticed("backup"),
  CloudClosed: noticed("closed"),
  NoRoomForFailure: noticed("reserve"),
  ServerBackupFails: noticed("server-backup"),
  ServerUnprotected: noticed("unprotected"),
  SecondSiteIsLate: noticed("second-site"),
  CheckFails: ['openstack_ha_check_failed{service="nova",text="it"} _ 1'],
  ChecksStopped: [
    'up{job="openstack-ha-exporters"} 1',
    'openstack_ha_checks_due_time_seconds{job="openstack-ha-exporters"} 600+60 600',
  ],
  MetricsMissing: [
    'up{job="openstack-ha-haproxy"} 1 0',
    'up{job="openstack-ha-ceph"} 0',
    'up{job="openstack-ha-exporters"} 0',
  ],
  DatabaseMemberDown: ["mysql_up{} 1", "mysql_global_status_wsrep_ready{} 1 0"],
  DatabaseThrottled: [
    "mysql_global_status_wsrep_flow_control_paused_ns{} 0+1000000000 0+9000000000",
  ],
  DatabaseConnections: [
    "mysql_global_status_threads_connected{} 79 81",
    "mysql_global_variables_max_connections{} 100",
  ],
  Heartbeat: [],
  AlertsNotDelivered: ["alertmanager_notifications_failed_total{} 4 4+1"],
};

const { groups } = ruleGroups(parsedCloud(development.options, "dev"), BUILT_IN.services) as {
  groups: { rules: { alert: string }[] }[];
};

test("each alert has a case", (t) => {
  t.deepEqual(
    alertsOf(BUILT_IN.services).map(({ name }) => name),
    Object.keys(CASES),
  );
});

for (const [name, series] of Object.entries(CASES))
  test(`${name} fires when it should`, (t) => {
    const run = (cloud: string, isSick: boolean) => ({
      interval: "1m",
      input_series: series.map((line) => {
        const [labels = "", healthy = "", sick = healthy] = line.split(" ");
        const value = isSick ? sick : healthy;
        return {
          series: labels.replace("{", `{cloud="${cloud}",host="ctl1",`),
          values: `${value}${/[+_]/.test(value) ? "" : "+0"}x300`,
        };
      }),
      promql_expr_test: [
        {
          expr: 'count(ALERTS{alertstate="firing"}) or vector(0)',
          eval_time: "5h",
          exp_samples: [
            { labels: "{}", value: Number(name === "Heartbeat" || (isSick && cloud === "dev")) },
          ],
        },
      ],
    });
    const here = room(t);
    here.write(
      "rules.yml",
      stringify({
        groups: [{ name, rules: groups[0]!.rules.filter(({ alert }) => alert === name) }],
      }),
    );
    const file = here.write(
      "test.yml",
      stringify({
        rule_files: ["rules.yml"],
        tests: [run("dev", false), run("dev", true), run("other", true)],
      }),
    );
    const { status, stderr, stdout } = spawnSync("promtool", ["test", "rules", file], {
      encoding: "utf8",
    });
    t.is(status, 0, `${stdout}${stderr}`);
  });
