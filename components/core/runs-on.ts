import type { HostConfig } from "../config";
import { once } from "../util/once";
import type { Service } from "./service";
import { isLeaving } from "../config/storage";

/** Which hosts run a service. A service's definition may import this, but not the list of all services. */

/** Roles and state of a host; the state's default is active. */
export type Carrier = Pick<HostConfig, "roles"> & Partial<Pick<HostConfig, "state">>;

type Placement = Pick<Service, "exceptRoles" | "roles" | "stoppedByDrain">;

/** The hosts that run a service. */
export function hostsRunning<H extends Carrier>(
  { hosts }: { readonly hosts: readonly H[] },
  { exceptRoles, roles, stoppedByDrain }: Placement,
): readonly H[] {
  const placement = JSON.stringify({ exceptRoles, roles, stoppedByDrain });
  return hostsRunningAmong(hosts, placement) as readonly H[];
}

const hostsRunningAmong = once((hosts: readonly Carrier[], json: string) => {
  const placement = JSON.parse(json) as Placement;
  return hosts.filter((host) => runsOn(host, placement));
});

export function runsOn(
  host: Carrier,
  { exceptRoles = [], roles, stoppedByDrain }: Placement,
): boolean {
  return (
    host.roles.some((role) => roles.includes(role)) &&
    !host.roles.some((role) => exceptRoles.includes(role)) &&
    !(stoppedByDrain && isLeaving(host))
  );
}
