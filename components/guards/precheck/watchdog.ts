import type { Cloud, HostConfig } from "../../config";
import { watchdogSeconds, needsWatchdog } from "../../config/fencing";
import { readScript } from "../../core/document";
import { lines } from "../../util/render";
import type { HostFacts } from "./facts";

/** The precheck of the watchdog device that SBD needs. */

/** More sections for base/precheck.sh. */
export function watchdogScript(cloud: Cloud, host: HostConfig): string {
  if (!needsWatchdog(cloud, host)) return "";
  const { watchdogDevice } = cloud.fencing;
  return lines(
    readScript("sbd/device.sh"),
    "section watchdog",
    `watchdog_fact ${watchdogDevice} identity`,
    "section watchdog-problem",
    `watchdog_problem ${watchdogDevice} ${watchdogSeconds(cloud)}`,
  );
}

export function judgeWatchdog(
  { watchdog }: Pick<HostFacts, "watchdog">,
  add: (found: string, fix: string, level?: "warning") => void,
): void {
  if (watchdog?.problem) {
    const [found, fix] = watchdog.problem.split(". Fix: ") as [string, string];
    add(found, fix);
  } else if (watchdog?.driver === "Software Watchdog") {
    add(
      "the watchdog is softdog, which can't reset a host whose kernel hangs",
      "use a hardware watchdog",
      "warning",
    );
  }
}
