import type { Cloud } from "../../config";
import type { StepContent } from "../../core/document";
import { dropInPath, lines } from "../../util/render";
import type { Impact } from "../../core/service";
import { detectionSeconds, usesSbd, watchdogSeconds } from "../../config/fencing";

/** SBD without a disk: a controller that loses quorum or hangs is reset by its own watchdog. Pacemaker's steps run it. */

const PLANNED = "/etc/openstack-ha/sbd";

/** Functions for Pacemaker's scripts. */
export const SBD_SCRIPTS: readonly string[] = ["sbd/device.sh", "sbd/switch.sh"];

export const SBD_IMPACT: Impact = {
  files: [PLANNED],
  how: "restarts",
  what: "Corosync, Pacemaker, HAProxy and Galera, for SBD",
  turns: true,
  notice: "the VIPs move, and connections to them are cut",
  apiCallsMayFail: true,
};

/**
 * SBD feeds the watchdog until Pacemaker has recorded the lost quorum, and for 4 s more. Together that took 10 s on an emulated host.
 */
const LAG_SECONDS = 15;

/** After so long, the others take a lost controller for reset. Twice the watchdog's time is Pacemaker's own rule. */
export function resetSeconds(cloud: Cloud): number {
  return LAG_SECONDS + 2 * watchdogSeconds(cloud);
}

export function sbdParams(cloud: Cloud): NonNullable<StepContent["params"]> {
  const { method, watchdogDevice } = cloud.fencing;
  if (!usesSbd(cloud)) return { fencing: method };
  return {
    fencing: method,
    reset_seconds: resetSeconds(cloud),
    watchdog_device: watchdogDevice,
    watchdog_seconds: watchdogSeconds(cloud),
  };
}

export function sbdFiles(cloud: Cloud, name: string): Pick<StepContent, "absent" | "files"> {
  // The drop-in stays: SBD may have to start again before the switch is complete.
  if (!usesSbd(cloud)) return { absent: [PLANNED] };
  // A host that boots quickly must not join while the others still wait for its reset.
  const delay = detectionSeconds(cloud.corosync) + resetSeconds(cloud);
  return {
    files: {
      [PLANNED]: {
        content: lines(
          `SBD_DELAY_START=${delay}`,
          "SBD_MOVE_TO_ROOT_CGROUP=auto",
          // It would look for itself in Pacemaker under the system's host name, which may have a domain.
          `SBD_OPTS="-n ${name}"`,
          "SBD_PACEMAKER=yes",
          "SBD_STARTMODE=always",
          "SBD_SYNC_RESOURCE_STARTUP=yes",
          "SBD_TIMEOUT_ACTION=flush,reboot",
          `SBD_WATCHDOG_DEV=${cloud.fencing.watchdogDevice}`,
          `SBD_WATCHDOG_TIMEOUT=${watchdogSeconds(cloud)}`,
        ),
      },
      [dropInPath("sbd")]: {
        content: lines(
          "[Unit]",
          "ConditionVirtualization=!container",
          "[Service]",
          `TimeoutStartSec=${delay + 90 * cloud.timeFactor}`,
        ),
      },
    },
  };
}
