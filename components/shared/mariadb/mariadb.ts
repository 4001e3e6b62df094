import { type Cloud, hostsWith } from "../../config";
import { timeoutsOf } from "../../config/timeouts";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import { WITH_CLUSTER } from "../../ha/pacemaker/operations";
import type { Host } from "../../core/host";
import { type IniSections, programUnit, slowerPolling, unitPath, URGENT } from "../../util/render";
import {
  CONTROLLERS_ONLY,
  encrypted,
  inClear,
  ofVoters,
  type Service,
  type ServiceFiles,
  tcp,
} from "../../core/service";
import { hostUrl, url } from "../../core/url";
import { tlsSecrets } from "../../security/identities";
import { offersTls, requiresTls } from "../../core/tls-stages";
import { galeraTls, MARIADB_CERTIFICATES, mariadbTlsFiles, serverTls } from "./tls";

const CHECK_PORT = 9200;
const ELECTION = "/usr/local/lib/openstack-ha/galera_writer.py";
const DISK_WATCH = "/usr/local/lib/openstack-ha/galera_disk.py";

/** This node is synced and could take writes. */
const check: Check = (_cloud, host) => ({
  params: { check: checkUrl(host) },
  verify: "mariadb/verify.sh",
});

export function checkUrl({ addresses }: Pick<Host, "addresses">): string {
  return hostUrl(addresses.management, CHECK_PORT, "/");
}

/** MariaDB with Galera on every controller. Pacemaker's agent bootstraps, joins and recovers it. */
export const mariadb: Service = {
  name: "mariadb",
  layer: "shared",
  roles: ["controller"],
  mode: "active/active",
  manager: "Pacemaker",
  why: "Galera copies every write to all nodes. HAProxy sends all writes to one, which avoids conflicts",
  whenItDies:
    "if it took the writes, the others elect a new writer. Pacemaker restarts the dead one",
  health: "wsrep_ready, and wsrep_local_state synced or donor, over HTTP on port 9200",
  memoryMiB: 400,
  operations: {
    update: { ...WITH_CLUSTER, scripts: [...WITH_CLUSTER.scripts, "mariadb/update.sh"] },
  },
  reserve: ({ galera }) => ({ memoryMiB: 400 + galera.bufferPoolMiB, cpus: 0.5 }),
  packages: [
    "galera-4",
    "mariadb-backup",
    "mariadb-client",
    "mariadb-server",
    "python3-pymysql",
    "socat",
  ],
  // Pacemaker's agent runs the server itself. Debian's OpenStack units want mysql.service, and systemd would start a
  // second server on the same files.
  masked: ["mariadb.service"],
  ports: [
    { ...tcp(3306, "SQL", encrypted("TLS, a password")), from: ["controller", "volume"] },
    tcp(4444, "state transfer (SST)", CONTROLLERS_ONLY),
    ofVoters(tcp(4567, "Galera", CONTROLLERS_ONLY)),
    tcp(4568, "incremental state transfer", CONTROLLERS_ONLY),
    ofVoters(
      tcp(
        CHECK_PORT,
        "health check",
        inClear(
          "it only says whether the member is synced, or at the internal VIP whether HAProxy reaches the writer. It takes no input",
        ),
      ),
    ),
  ],
  frontends: [
    {
      name: "mariadb",
      port: 3306,
      vips: ["internal"],
      mode: "tcp",
      check: "/",
      checkPort: CHECK_PORT,
      singleWriter: true,
    },
  ],
  impacts: [
    {
      files: MARIADB_CERTIFICATES,
      how: "reloads",
      what: "MariaDB's certificate",
      turns: false,
      notice: "nobody: open connections stay",
      apiCallsMayFail: false,
    },
    {
      stage: "configure",
      files: [
        "/usr/local/lib/openstack-ha/galera-check.py",
        DISK_WATCH,
        ELECTION,
        unitPath("galera-check"),
      ],
      how: "restarts",
      what: "the health check that HAProxy asks",
      turns: true,
      notice:
        "HAProxy may count this node as down for a second. If it takes the writes, its connections are then cut",
      apiCallsMayFail: true,
    },
    {
      files: ["/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf"],
      exceptLines: "wsrep_cluster_address ",
      how: "restarts",
      what: "MariaDB (by Pacemaker)",
      turns: true,
      notice: "connections to this node are cut, and services use another",
      apiCallsMayFail: true,
    },
  ],
  watched: {
    "galera-check.service": { seconds: 20 },
    mariadbd: { seconds: 10, pid_file: "/run/mysqld/mysqld.pid" },
  },
  check,
  departure: { there: "mariadb/depart.sh" },
  stages: {
    configure: {
      content: ({ cloud, host }) => ({
        files: mariadbFiles(cloud, host),
        directories: { "/var/log/mysql": { owner: "mysql", group: "adm", mode: "2750" } },
        script: "mariadb/configure.sh",
      }),
    },
    start: {
      after: ["pacemaker.bootstrap"],
      content: ({ cloud, host, peers }) => ({
        ...withParams(check(cloud, host), {
          ...(offersTls(cloud) && { certificates: MARIADB_CERTIFICATES }),
          copy_seconds: copySeconds(cloud),
          members: peers.map(checkUrl),
        }),
        script: ["mariadb/start.sh", ...(offersTls(cloud) ? ["mariadb/certificates.sh"] : [])],
        secrets: tlsSecrets(cloud, host),
        // 400 s to be there, and more if the database is copied; then the third waits for two others, each of which has up to
        // 120 s to see the rest healthy and 240 s to restart.
        timeout: 1200 + copySeconds(cloud),
      }),
    },
  },
};

/** For a copy of the database. A longer one goes on without the step, and the next `up` finds it done. */
function copySeconds({ galera }: Cloud): number {
  return Math.min(2400, galera.joinTimeoutSeconds);
}

function mariadbFiles(cloud: Cloud, host: Pick<Host, "name" | "addresses">): ServiceFiles {
  return {
    ...mariadbTlsFiles(cloud, host),
    "/etc/default/clustercheck": { content: scriptFile("mariadb/galera-monitor.sh") },
    "/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf": {
      content: mariadbConf(cloud, host),
      validate: ["mariadbd", "--defaults-file={}", "--help", "--verbose"],
    },
    "/etc/mysql/openstack-ha-members.json": {
      content: sortedJson(
        hostsWith(cloud, "controller").map(({ name, addresses }) => [name, addresses.management]),
      ),
    },
    [DISK_WATCH]: { content: scriptFile("mariadb/galera_disk.py") },
    [ELECTION]: { content: scriptFile("mariadb/galera_writer.py") },
    [unitPath("galera-check")]: { content: checkUnit(cloud, host) },
    "/usr/local/lib/openstack-ha/galera-check.py": {
      content: scriptFile("mariadb/galera-check.py"),
      mode: "0755",
    },
  };
}

/** The server's options: only what differs from MariaDB's defaults, or must not change with them. */
function mariadbConf(cloud: Cloud, host: Pick<Host, "name" | "addresses">): IniSections {
  const { galera } = cloud;
  const { "gmcast.listen_addr": listen, ...common } = groupOptions(cloud, host);
  const provider = {
    ...common,
    "gcache.size": `${galera.gcacheMiB}M`,
    "gmcast.listen_addr": listen,
    "ist.recv_addr": `${host.addresses.management}:4568`,
  };
  return {
    mariadb: {
      ...serverTls(cloud),
      bind_address: host.addresses.management,
      binlog_format: "row",
      character_set_server: "utf8mb4",
      default_storage_engine: "InnoDB",
      // Galera needs interleaved auto-increments.
      innodb_autoinc_lock_mode: 2,
      innodb_buffer_pool_size: `${galera.bufferPoolMiB}M`,
      // A commit that was confirmed is on disk: all nodes can lose power at once.
      innodb_flush_log_at_trx_commit: 1,
      // OpenStack reads, then writes what another has changed since, as MariaDB allowed until 11.6.2 ("Record has changed
      // since last read" ends a server's deletion in error).
      innodb_snapshot_isolation: "OFF",
      max_connections: galera.maxConnections,
      // Without it a client's address is looked up in DNS at each connection.
      skip_name_resolve: "ON",
      wsrep_cluster_address: galeraAddress(cloud),
      wsrep_cluster_name: cloud.stack,
      wsrep_node_address: host.addresses.management,
      wsrep_node_name: host.name,
      wsrep_on: "ON",
      wsrep_provider: "/usr/lib/galera/libgalera_smm.so",
      wsrep_provider_options: `"${Object.entries(provider)
        .map(([key, value]) => `${key}=${value}`)
        .join("; ")}"`,
      wsrep_slave_threads: galera.applierThreads,
      // Over the server's own socket, as its own account: no password to keep.
      wsrep_sst_auth: "mysql:",
      wsrep_sst_method: "mariabackup",
    },
  };
}

export function galeraAddress(cloud: Cloud): string {
  const members = hostsWith(cloud, "controller").map((each) => each.addresses.management);
  return url("gcomm", members.join(","));
}

/** What a member and the arbitrator have alike. */
export function groupOptions(
  cloud: Cloud,
  { addresses }: Pick<Host, "addresses">,
  identity?: string,
): Record<string, string> {
  return {
    ...membershipTimes(cloud),
    ...galeraTls(cloud, identity),
    "gmcast.listen_addr": url(requiresTls(cloud) ? "ssl" : "tcp", `${addresses.management}:4567`),
  };
}

function membershipTimes(cloud: Cloud): Record<string, string> {
  const seconds = timeoutsOf(cloud).galeraSeconds;
  // As patient as Corosync: a switch that fails over must not stop the database.
  const suspect = Math.max(seconds.suspect, cloud.corosync.token / 1000);
  return {
    "evs.inactive_check_period": `PT${seconds.inactiveCheck}S`,
    // Galera's own is 15 s, and must not be less than suspect_timeout. A shorter one takes the rest out if a second member dies.
    ...(suspect > 15 ? { "evs.inactive_timeout": `PT${2 * suspect}S` } : {}),
    "evs.join_retrans_period": `PT${seconds.joinRetransmit}S`,
    "evs.keepalive_period": `PT${seconds.keepalive}S`,
    "evs.suspect_timeout": `PT${suspect}S`,
  };
}

function checkUnit(cloud: Cloud, host: Pick<Host, "addresses">): string {
  // So that HAProxy still gets the reason.
  const seconds = timeoutsOf(cloud).databaseCheckSeconds - 0.5;
  return programUnit(
    "Health of the Galera node, over HTTP for HAProxy",
    `/usr/local/lib/openstack-ha/galera-check.py ${host.addresses.management} ${CHECK_PORT} ${seconds} ${cloud.vips.internal}`,
    "User=mysql",
    // If the host dies during a check, HAProxy waits for the answer. So checks have to be short.
    URGENT,
    ...slowerPolling(cloud),
  );
}
