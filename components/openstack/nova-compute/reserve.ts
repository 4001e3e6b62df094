import type { Cloud, HostConfig } from "../../config";
import { groupsOf } from "../../config/groups";
import { runsOn } from "../../core/runs-on";
import type { Service } from "../../core/service";

/** What Nova gives to no server: the share of every compute host, and that of the host's other roles. */
export function reserved(
  cloud: Cloud,
  host: HostConfig,
  services: readonly Service[],
): { memoryMiB: number; cpus: number } {
  const shares = services
    .filter((each) => runsOn({ roles: host.roles }, each) && !each.roles.includes("compute"))
    .map(({ memoryMiB, reserve }) => reserve?.(cloud, host) ?? { memoryMiB, cpus: 0 });
  const sum = (what: "cpus" | "memoryMiB"): number =>
    Math.ceil(shares.reduce((all, each) => all + each[what], 0));
  // A group that lists the servers' processors has left the others to the host.
  const areListed = groupsOf(cloud, host).some((each) => each.dedicatedCpus ?? each.sharedCpus);
  return {
    memoryMiB: cloud.nova.reservedHostMemoryMiB + sum("memoryMiB"),
    // Containers and virtual machines share their processors anyway.
    cpus: areListed
      ? 0
      : (cloud.nova.reservedHostCpus ?? (cloud.backend === "inventory" ? sum("cpus") : 0)),
  };
}
