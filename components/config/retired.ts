import type { Role } from "./cloud";
import { type HostSettings, roles as allRoles } from "./schema";

/** Roles that a host gives up (docs/host-life.md). */

interface WithRoles {
  readonly roles: readonly Role[];
  readonly retired?: readonly Role[] | undefined;
}

/** The roles whose services a guard takes off the host before the steps. The steps of the others empty it. */
export const DEPARTING: readonly Role[] = ["controller", "network", "volume", "witness"];

/** The host as the plan has it. */
export function withoutRetired({ retired = [], ...host }: HostSettings): HostSettings {
  const own = retired.filter((role) => host.roles.includes(role));
  if (own.length === 0) return host;
  return {
    ...host,
    retired: own,
    roles: host.roles.filter((role) => !(own.includes(role) && DEPARTING.includes(role))),
    state: own.includes("compute") && host.state === "active" ? "drained" : host.state,
  };
}

/** The roles that its machine was made for. */
export function builtRoles({ retired = [], roles }: WithRoles): Role[] {
  return allRoles.filter((role) => roles.includes(role) || retired.includes(role));
}
