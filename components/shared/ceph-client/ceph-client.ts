import { type Cloud, type HostConfig, hostsWith } from "../../config";
import { COPIES_IN_A_ROOM, hasWitness, isWitness, roomsOf } from "../../config/rooms";
import type { Check } from "../../core/document";
import { type IniSections, secret, uuidFor } from "../../util/render";
import type { Service, ServiceFiles } from "../../core/service";
import { leavesCeph } from "../../config/storage";
import { requiresTls } from "../../core/tls-stages";
import { type Cluster, clusterOf, rbdOptions } from "./cluster";

/** Most monitors that take part in each decision. */
const MOST_MONITORS = 5;

/** The storage hosts that are to have data. */
export function storingHosts(hosts: Cloud["hosts"]): readonly HostConfig[] {
  return hostsWith({ hosts }, "storage").filter((host) => !leavesCeph(host));
}

/** The hosts that have a monitor: an odd number of those with a disk, or two in each room and the witness. */
export function monitors(hosts: Cloud["hosts"]): readonly HostConfig[] {
  if (hasWitness({ hosts })) {
    const inRooms = roomsOf({ hosts }).flatMap((room) =>
      storingHosts(room).slice(0, COPIES_IN_A_ROOM),
    );
    return hosts.filter((host) => isWitness(host) || inRooms.includes(host));
  }
  const all = storingHosts(hosts);
  return all.slice(0, Math.min(MOST_MONITORS, all.length - ((all.length + 1) % 2)));
}

/** This host lists what is in the pool of volumes, with the key that is used there. */
const check: Check = (cloud, { roles }) => {
  const { conf, fsid, pools, tiers, users } = clusterOf(cloud);
  const { external } = cloud.ceph;
  // Someone else has created its pools and users.
  const more = external && roles.includes("controller");
  const onDisks = [cloud.nova, ...cloud.computeGroups].some(({ disks }) => disks === "ceph");
  const ofNova = more && users.nova && onDisks ? [pools.vms, pools.images] : [];
  const ofCinder = [
    pools.volumes,
    ...(more
      ? [
          pools.images,
          ...(onDisks && !users.nova ? [pools.vms] : []),
          ...tiers.map(({ pool }) => pool),
        ]
      : []),
  ];
  return {
    params: {
      conf,
      fsid: more ? fsid : "",
      access: [
        ...ofCinder.map((pool) => `ceph-cinder ${users.cinder} ${pool}`),
        ...(more ? [`ceph-glance ${users.glance} ${pools.images}`] : []),
        ...ofNova.map((pool) => `ceph-nova ${users.nova!} ${pool}`),
      ],
    },
    secrets: [
      "ceph-cinder",
      ...(more ? ["ceph-glance"] : []),
      ...(ofNova.length > 0 ? ["ceph-nova"] : []),
    ],
    verify: "ceph-client/verify.sh",
  };
};

/** Where the Ceph cluster is, on every host that uses it or is part of it. */
export const cephClient: Service = {
  name: "ceph-client",
  layer: "shared",
  roles: ["controller", "compute", "storage", "witness"],
  needsCompute: true,
  when: (cloud) => cloud.ceph.enabled,
  mode: "per host",
  why: "where the Ceph cluster is, and the keys of its users",
  whenItDies: "nothing runs that could die",
  health: "Ceph's monitors accept the host's key",
  memoryMiB: 0,
  packages: ["ceph-common"],
  ports: [],
  impacts: [],
  check,
  stages: {
    configure: {
      content: ({ cloud }) => ({
        files: { [clusterOf(cloud).conf]: { content: cephConf(cloud) } },
      }),
    },
    verify: {
      afterAll: ["ceph.verify"],
      content: ({ cloud, host }) => ({ ...check(cloud, host), script: "lib/verify.sh" }),
    },
  },
};

/** A command that ends in time if Ceph answers. */
export const listPool = (cloud: Cloud, pool: keyof Cluster["pools"]): readonly string[] => [
  "rbd",
  ...rbdOptions(cloud, clusterOf(cloud).pools[pool]),
  "--pool",
  clusterOf(cloud).pools[pool],
  "ls",
];

/** For a unit that is of no use without Ceph: systemd tries to start it until Ceph answers. */
export const startWithCeph = (cloud: Cloud, pool: keyof Cluster["pools"]): string =>
  `ExecStartPre=/bin/sh -c 'timeout 20 ${listPool(cloud, pool).join(" ")} >/dev/null'`;

/** The key file of one of the store's users, for the account that reads it. */
export function keyringFile(cloud: Cloud, of: keyof Cluster["users"], group: string): ServiceFiles {
  const user = clusterOf(cloud).users[of];
  return cloud.ceph.enabled && user ? keyOf(user, group, of) : {};
}

export const keyringPath = (user: string): string => `/etc/ceph/ceph.client.${user}.keyring`;

/** The same for any user, whose key is the secret `ceph-OF`. */
export function keyOf(user: string, group: string, of = user): ServiceFiles {
  return {
    [keyringPath(user)]: {
      content: { [`client.${user}`]: { key: secret(`ceph-${of}`) } },
      mode: "0640",
      group,
    },
  };
}

/** Ceph's first protocol has no encryption. */
const ONLY_MSGR2 = { ms_bind_msgr1: false };

/** By default both sides can encrypt, so this needs no step before it, and running servers follow. */
function secureModes(cloud: Cloud, ...sides: readonly string[]): IniSections[string] {
  const options = sides.flatMap((side) => [`ms_${side}_mode`, `ms_mon_${side}_mode`]);
  return requiresTls(cloud) ? Object.fromEntries(options.map((name) => [name, "secure"])) : {};
}

/** ceph.conf: the same on every host. What is not here is as Ceph has it. */
export function cephConf(cloud: Cloud): IniSections {
  const { ceph, networks } = cloud;
  if (ceph.external)
    return {
      global: {
        fsid: ceph.external.fsid,
        mon_host: ceph.external.monitors.join(),
        ...secureModes(cloud, "client"),
      },
    };
  const members = monitors(cloud.hosts);
  return {
    global: {
      auth_allow_insecure_global_id_reclaim: false,
      ...secureModes(cloud, "client", "cluster", "service"),
      auth_client_required: "cephx",
      auth_cluster_required: "cephx",
      auth_service_required: "cephx",
      fsid: uuidFor(cloud, "ceph"),
      // Modules for file systems and tests, and what doesn't run on Debian 13. They take a third of a manager's memory.
      mgr_disabled_modules:
        "insights localpool mirroring nfs osd_perf_query osd_support restful selftest snap_schedule stats test_orchestrator",
      mon_host: members
        .map(({ addresses: { storage } }) => `[v2:${storage}:3300,v1:${storage}:6789]`)
        .join(","),
      mon_initial_members: members.map((host) => host.name).join(","),
      mon_data_avail_warn: ceph.monitorFreePercent,
      // A lost monitor is noticed after twice the lease, and the others elect a leader. OSDs and clients that asked it ask another.
      ...(ceph.fastFailover && {
        mon_client_ping_interval: ceph.monitorLeaseSeconds / 2,
        mon_client_ping_timeout: 2 * ceph.monitorLeaseSeconds,
      }),
      mon_election_timeout: ceph.monitorLeaseSeconds,
      mon_lease: ceph.monitorLeaseSeconds,
      mon_osd_adjust_heartbeat_grace: ceph.adjustHeartbeatGrace,
      osd_heartbeat_grace: ceph.heartbeatGraceSeconds,
      osd_heartbeat_interval: ceph.heartbeatSeconds,
      // How soon an OSD tells the monitors that another is silent. Ceph's own 5 s come on top of the grace.
      ...(ceph.fastFailover && { osd_mon_report_interval: 1 }),
      osd_pool_default_min_size: ceph.minReplicas,
      osd_pool_default_size: ceph.replicas,
      // The preview warns of a single copy. Ceph's own warning would fail `status` for ever.
      ...(ceph.replicas === 1
        ? { mon_allow_pool_size_one: true, mon_warn_on_pool_no_redundancy: false }
        : {}),
      ...(cloud.layout.replication !== cloud.layout.storage && {
        cluster_network: networks.replication.cidr,
      }),
      public_network: networks.storage.cidr,
    },
    // How long a server's write waits before it asks the monitors which OSDs are left.
    ...(ceph.fastFailover && { client: { objecter_timeout: 5 } }),
    ...(requiresTls(cloud) && { mds: ONLY_MSGR2, mgr: ONLY_MSGR2 }),
    osd: {
      ...(requiresTls(cloud) && ONLY_MSGR2),
      bluestore_block_create: true,
      bluestore_block_size: ceph.osdFileGiB * 1024 ** 3,
      osd_memory_target: ceph.osdMemoryMiB * 1024 ** 2,
      // A copy that a disk has damaged is replaced by a good one.
      osd_scrub_auto_repair: true,
    },
  };
}
