import { hasOneController } from "./availability";
import type { Cloud, HostConfig } from "./cloud";
import type { Candidate, Report } from "./rules";

/** The rules for fencing by SBD. */

export function usesSbd({ fencing }: Pick<Cloud, "fencing">): boolean {
  return fencing.method === "sbd";
}

/** Corosync needs its token and consensus timeouts to drop a host. */
export function detectionSeconds({ token }: Cloud["corosync"]): number {
  return Math.ceil((22 * token) / 10_000);
}

/** While the cluster drops a lost host and elects a coordinator, the other watchdogs may run down too. */
function leastWatchdogSeconds(corosync: Cloud["corosync"]): number {
  return 2 * detectionSeconds(corosync);
}

export function watchdogSeconds({ corosync, fencing }: Cloud): number {
  return fencing.watchdogSeconds ?? Math.max(15, leastWatchdogSeconds(corosync));
}

export function checkFencing(candidate: Candidate, report: Report): void {
  const { backend, corosync, fencing, pacemaker } = candidate.settings;
  if (fencing?.method !== "sbd") return;
  if (backend === "lab") {
    report(
      "fencing.method",
      "sbd needs a watchdog device, and a lab's hosts are containers",
      "remove it, or use backend libvirt",
    );
  } else if (candidate.allHosts && hasOneController(candidate)) {
    report("fencing.method", "the only controller is never fenced", "remove it");
  }
  if (pacemaker?.stonithAction === "off") {
    report(
      "pacemaker.stonithAction",
      "a watchdog can only reboot its host",
      "remove it, or set fencing.method to power",
    );
  }
  const least = corosync ? leastWatchdogSeconds(corosync) : 0;
  if (fencing.watchdogSeconds !== undefined && fencing.watchdogSeconds < least) {
    report(
      "fencing.watchdogSeconds",
      `${fencing.watchdogSeconds} s could reset healthy controllers while they wait for a lost one`,
      `use ${least} or more, or lower corosync.token`,
    );
  }
}

export function needsWatchdog(cloud: Cloud, { roles }: HostConfig): boolean {
  return usesSbd(cloud) && roles.includes("controller");
}
