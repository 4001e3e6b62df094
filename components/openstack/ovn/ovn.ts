import { type Cloud, otherControllers } from "../../config";
import { isWitness, VOTING } from "../../config/rooms";
import { timeoutsOf } from "../../config/timeouts";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import type { Host } from "../../core/host";
import { dropInPath, lines } from "../../util/render";
import {
  CONTROLLERS_ONLY,
  encrypted,
  ofVoters,
  type Port,
  type Service,
  type ServiceFiles,
  tcp,
} from "../../core/service";
import { requiresTls, usesTls } from "../../core/tls-stages";
import { authorities } from "../../security/identities";
import {
  clientPort,
  commandTls,
  daemonTls,
  ENTRANCES,
  listeners,
  ovnDatabase,
  protocolOf,
} from "./connections";
import { GATE_PARAMS, gateFiles } from "./gate";

/** Ports of OVN's two databases, among themselves. */
const DATABASES = { nb: { raft: 6643 }, sb: { raft: 6644 } } as const;

const PORTS: readonly Port[] = [
  { ...tcp(0, "northbound database", CONTROLLERS_ONLY), ...ENTRANCES.nb },
  { ...tcp(0, "southbound database", CONTROLLERS_ONLY), ...ENTRANCES.sb, gate: true },
  {
    ...tcp(0, "southbound database, for chassis", encrypted("TLS, a host's certificate")),
    ...ENTRANCES.chassis,
    from: ["controller", "compute", "network"],
  },
  tcp(DATABASES.nb.raft, "northbound Raft", CONTROLLERS_ONLY),
  { ...tcp(DATABASES.sb.raft, "southbound Raft", CONTROLLERS_ONLY), gate: true },
];

const UNITS = ["ovn-northd", "ovn-ovsdb-server-nb", "ovn-ovsdb-server-sb"] as const;
const REPAIR = "/usr/local/lib/openstack-ha/ovn-repair.sh";

/** In a large cloud, northd is too much for the witness. */
const runs = (unit: string, host: Pick<Host, "roles">): boolean =>
  unit !== "ovn-northd" || !isWitness(host);

/** Both databases have a leader and this host is a member; northd works or waits for its turn. */
const check: Check = (_, host) => ({
  params: { units: UNITS.filter((unit) => runs(unit, host)).map((unit) => `${unit}.service`) },
  verify: "ovn/verify.sh",
});

/** OVN's databases, a Raft cluster each, and northd. */
export const ovn: Service = {
  name: "ovn",
  layer: "openstack",
  roles: VOTING,
  needsCompute: true,
  mode: "active/active",
  manager: "systemd",
  why: "its two databases are Raft clusters, which elect their own leaders. One northd works, the others wait",
  whenItDies:
    "the databases elect a leader, and another northd takes over. Changes to networks wait until its clients have moved. Traffic of servers (VMs) continues",
  health: "both databases have a leader, the host is a member, and northd works or waits",
  memoryMiB: 40,
  operations: { backup: { script: "ovn/backup.sh" } },
  packages: ["ovn-central"],
  units: ["ovn-central.service", ...UNITS.map((unit) => `${unit}.service`)],
  ports: PORTS.map(ofVoters),
  impacts: [
    {
      files: [
        "/etc/default/ovn-central",
        "/etc/ovn/ovsdb-*",
        "/etc/systemd/system/ovn-northd.service.d/*",
        "/etc/systemd/system/ovn-ovsdb-server-*",
        REPAIR,
      ],
      how: "restarts",
      what: "OVN's databases and northd",
      turns: true,
      notice: "a change of a network may wait for seconds. Traffic of servers (VMs) continues",
      apiCallsMayFail: true,
    },
  ],
  check,
  departure: { there: "ovn/depart.sh", forget: "ovn/forget.sh" },
  stages: {
    configure: { content: ({ cloud, host }) => ({ files: ovnFiles(cloud, host) }) },
    bootstrap: {
      // Pacemaker lends the lock under which one host founds the cluster.
      after: ["pacemaker.start"],
      content: ({ cloud, host }) => ({
        params: {
          address: host.addresses.management,
          election_ms: cloud.neutron.ovnElectionMs,
          others: otherControllers(cloud, host),
          client_port: clientPort(cloud, "nb"),
          protocol: protocolOf(cloud),
          tls: commandTls(cloud),
          raft_nb: DATABASES.nb.raft,
          raft_sb: DATABASES.sb.raft,
        },
        script: "ovn/bootstrap.sh",
      }),
    },
    start: {
      after: ["tls-proxy.start"],
      content: ({ cloud, host, peers }) => ({
        ...withParams(check(cloud, host), {
          address: host.addresses.management,
          bfd_ms: timeoutsOf(cloud).bfdMs,
          election_ms: cloud.neutron.ovnElectionMs,
          files: Object.keys(ovnFiles(cloud, host)),
          members: peers.map(({ addresses }) => addresses.management),
          // The gate answers also for a database that is down.
          sb_probe_port: requiresTls(cloud) ? ENTRANCES.chassis.port : DATABASES.sb.raft,
          ...(requiresTls(cloud) && GATE_PARAMS),
        }),
        ...(requiresTls(cloud) && {
          files: gateFiles(host.addresses.management, PORTS),
          secrets: authorities(cloud, "hosts"),
        }),
        script: [
          ...(requiresTls(cloud) ? ["ovn/gate.sh"] : []),
          "ovn/start.sh",
          ...(usesTls(cloud) && peers.length > 1 ? ["ovn/raft-tls.sh"] : []),
        ],
      }),
    },
  },
};

function askLeader(cloud: Cloud, db: keyof typeof DATABASES): string {
  return `ovn-${db}ctl ${[`--db=${ovnDatabase(cloud, db)}`, ...commandTls(cloud)].join(" ")} --leader-only --timeout=10 get-connection`;
}

function fileOf(db: string): string {
  return `/var/lib/ovn/ovn${db}_db.db`;
}

function configOf(db: string): string {
  return `/etc/ovn/ovsdb-${db}.json`;
}

/**
 * Milliseconds of silence until a database or its client sends a probe, and as long again until it disconnects. Hosts are busy for
 * seconds in a big cloud. But clients wait that long for a dead database, and a dead northd keeps its lock.
 */
export function ovnProbeMs({ neutron }: Cloud): number {
  return Math.max(5000, 2 * neutron.ovnElectionMs);
}

function ovnFiles(cloud: Cloud, host: Pick<Host, "addresses" | "name" | "roles">): ServiceFiles {
  const { management } = host.addresses;
  const options = Object.keys(DATABASES).flatMap((db) => [
    `--db-${db}-addr=${management}`,
    `--db-${db}-config-file=${configOf(db)}`,
    `--db-${db}-cluster-local-addr=${management}`,
    ...(usesTls(cloud)
      ? ["local", "remote"].map((side) => `--db-${db}-cluster-${side}-proto=ssl`)
      : []),
    // Never none: a member whose database is gone would otherwise found a cluster of its own at its next start.
    `--db-${db}-cluster-remote-addr=${otherControllers(cloud, host)[0] ?? management}`,
    `--ovn-northd-${db}-db=${ovnDatabase(cloud, db as keyof typeof DATABASES)}`,
  ]);
  return {
    [REPAIR]: { content: scriptFile("ovn/repair.sh"), mode: "0755" },
    "/etc/default/ovn-central": {
      content: lines(`OVN_CTL_OPTS="${[...options, ...daemonTls(cloud)].join(" ")}"`),
    },
    ...Object.fromEntries(
      (["nb", "sb"] as const).map((db) => [
        configOf(db),
        {
          content: sortedJson({
            databases: { [fileOf(db)]: {} },
            remotes: {
              ...listeners(cloud, db, management, { "inactivity-probe": ovnProbeMs(cloud) }),
              [`punix:/run/ovn/ovn${db}_db.sock`]: {},
            },
          }),
        },
      ]),
    ),
    ...Object.fromEntries(
      UNITS.map((unit) => [
        dropInPath(unit),
        {
          content: lines(
            "[Unit]",
            "StartLimitIntervalSec=0",
            // ovn-central.service starts all three.
            ...(runs(unit, host) ? [] : ["ConditionHost=!*"]),
            "[Service]",
            "Restart=always",
            "RestartSec=1",
            ...Object.keys(DATABASES)
              .filter((db) => unit.endsWith(db))
              .map(
                (db) =>
                  `ExecStartPre=${REPAIR} ${fileOf(db)} ${askLeader(cloud, db as keyof typeof DATABASES)}`,
              ),
          ),
        },
      ]),
    ),
  };
}
