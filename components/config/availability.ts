import type { Cloud, Role } from "./cloud";
import { isMap, valueAt } from "./tree";

/** What is special about a cloud with `highAvailability: false` (docs/one-host.md). */

interface WithRoles {
  readonly hosts: readonly { readonly roles: readonly Role[] }[];
}

/** Such a cloud needs no majority, and no controller fences another. */
export function hasOneController({ hosts }: WithRoles): boolean {
  return hosts.filter(({ roles }) => roles.includes("controller")).length === 1;
}

/** Whether a host is the only one that has the cloud's databases. */
export function isOnlyController(cloud: WithRoles, { roles }: WithRoles["hosts"][number]): boolean {
  return roles.includes("controller") && hasOneController(cloud);
}

export function mustSurviveLoss({
  highAvailability,
}: Partial<Pick<Cloud, "highAvailability">>): boolean {
  // Undefined where the option has a mistake, which is reported once.
  return highAvailability === true;
}

/** The options of a stack, with no more copies in Ceph by default than it has storage hosts. */
export function withFewerCopies(options: unknown): unknown {
  if (!isMap(options) || options.highAvailability !== false) return options;
  const { ceph = {}, hosts } = options;
  if (!isMap(ceph) || !Array.isArray(hosts)) return options;
  const storage = hosts.filter((host) => [valueAt(host, ["roles"])].flat().includes("storage"));
  const replicas = ceph.replicas ?? storage.length;
  if (replicas !== 1 && replicas !== 2) return options;
  return { ...options, ceph: { replicas, minReplicas: 1, ...ceph } };
}
