import type { Cloud, HostConfig } from "../../config";
import { needsWatchdog } from "../../config/fencing";
import { servicesOf } from "../../core/catalogue";

/** What a host's package sources must offer, sorted. */
export function packagesNeeded(cloud: Cloud, host: HostConfig): string[] {
  const packages = servicesOf(cloud, host).flatMap((entry) => [
    ...entry.packages,
    ...(entry.extraPackages?.({ cloud, services: [] }) ?? []),
  ]);
  if (needsWatchdog(cloud, host)) packages.push("sbd");
  return [...new Set(packages)].sort();
}
