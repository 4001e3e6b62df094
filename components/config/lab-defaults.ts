import { isMap, valueAt, withDefaults } from "./tree";

/** What a lab sets differently from real servers, and why. All other defaults hold everywhere. An option in the stack file wins over both. */

type Defaults = Readonly<Record<string, string | number | boolean>>;

/** `lab.serverTimers` leaves these out. */
const TIMERS: Defaults = {
  // No switch fails over there; lower values were unstable under load.
  "corosync.token": 500,
  // Its hosts boot together.
  "pacemaker.dcDeadtimeSeconds": 3,
  // Failovers are measured there.
  "pacemaker.systemdSeconds": 20,
  // All hosts share two cores, and each check of a VIP starts 70 processes.
  "pacemaker.monitorSeconds": 10,
  // Its BMCs answer and switch at once.
  "fencing.answerSeconds": 3,
  "fencing.powerSeconds": 15,
  "fencing.powerWaitSeconds": 0,
  // No switch fails over there.
  "fencing.silenceSeconds": 1,
  // Failovers are measured there, and it has no switch or disk that pauses.
  "haproxy.interMs": 500,
  "haproxy.fall": 2,
  "timeouts.short": true,
  // Failovers are measured there, and its OSDs are never busy for long. Less than the 6 s after which TCP gives up (tcp_retries2):
  // Ceph then connects again, and the silence counts from then.
  "ceph.heartbeatGraceSeconds": 5,
  // Failovers are measured there.
  "ceph.monitorLeaseSeconds": 2,
  // Failovers are measured there.
  "ceph.fastFailover": true,
  // Its OSDs are never busy for long.
  "ceph.adjustHeartbeatGrace": false,
  // No switch fails over there, and failovers are measured.
  "instanceHa.silentSeconds": 8,
  // Its databases are small, and failovers are measured there.
  "neutron.ovnElectionMs": 1000,
};

const OTHERS: Defaults = {
  // Its database is small, and all hosts share one disk.
  "galera.gcacheMiB": 128,
  // All hosts share two cores.
  "galera.applierThreads": 1,
  // Its database is copied in seconds.
  "galera.joinTimeoutSeconds": 300,
  // Its machine may allow only 20,000 open files to a process, and a connection takes two.
  "haproxy.maxconn": 4000,
  // All hosts share two cores, and requests at the same time would all be late.
  "keystone.threads": 1,
  // A login costs 0.02 s of CPU instead of 0.25 s.
  "keystone.passwordHashRounds": 8,
  // Few clients use it.
  "database.poolOverflow": 10,
  // Its disks are small.
  "ceph.osdMemoryMiB": 896,
  // It has three small disks.
  "ceph.placementGroups": 8,
  // Its monitors are on the machine's own disk, with everything else.
  "ceph.monitorFreePercent": 5,
  // Its machine may lack KVM.
  "nova.virtType": "qemu",
  // Few clients use it, and each process takes memory.
  "nova.minApiProcesses": 1,
  // A container reports the whole machine's memory.
  "nova.reservedHostMemoryMiB": 512,
  // Its machine may lack the openvswitch kernel module.
  "neutron.datapath": "userspace",
};

export const LAB_DEFAULTS: Defaults = { ...TIMERS, ...OTHERS };

/** What `lab.slowMachine` sets differently from that. The checks of a lab at rest would leave little time for anything else. */
export const SLOW_LAB_DEFAULTS: Readonly<Record<string, number>> = {
  timeFactor: 3,
  "corosync.token": 3000,
  "haproxy.interMs": 2000,
  "pacemaker.monitorSeconds": 30,
};

/** The options of a stack, with the lab's defaults filled in if it is one. */
export function withLabDefaults(options: unknown): unknown {
  if (!isMap(options) || (options.backend ?? "lab") !== "lab") return options;
  if (valueAt(options, ["lab", "serverTimers"]) === true) return withDefaults(options, OTHERS);
  const defaults = {
    ...LAB_DEFAULTS,
    ...(valueAt(options, ["lab", "slowMachine"]) === true && SLOW_LAB_DEFAULTS),
  };
  // Older stack files spell out this former default, for which the lab's grace is too short.
  const heartbeat = valueAt(options, ["ceph", "heartbeatSeconds"]);
  if (heartbeat === 2) defaults["ceph.heartbeatGraceSeconds"] = 3 * heartbeat;
  return withDefaults(options, defaults);
}

/** For an option's description; empty where a lab sets nothing else. */
export function inTheLab(option: string): string {
  return option in LAB_DEFAULTS ? ` In the lab ${LAB_DEFAULTS[option]!}.` : "";
}
