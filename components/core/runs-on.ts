import type { HostConfig, Role } from "../config";
import { once } from "../util/once";
import type { Service } from "./service";
import { isLeaving } from "../config/storage";

/** Which hosts run a service. A service's definition may import this, but not the list of all services. */

/** Roles and state of a host; the state's default is active. */
export type Carrier = Pick<HostConfig, "roles"> & Partial<Pick<HostConfig, "state">>;

/** The hosts that run a service. */
export function hostsRunning<H extends Carrier>(
  { hosts }: { readonly hosts: readonly H[] },
  { stoppedByDrain, roles }: Pick<Service, "stoppedByDrain" | "roles">,
): readonly H[] {
  return hostsRunningAmong(hosts, String(stoppedByDrain === true), ...roles) as readonly H[];
}

const hostsRunningAmong = once(
  (hosts: readonly Carrier[], stoppedByDrain: string, ...roles: string[]) =>
    hosts.filter((host) =>
      runsOn(host, { stoppedByDrain: stoppedByDrain === "true", roles: roles as Role[] }),
    ),
);

export function runsOn(
  host: Carrier,
  { stoppedByDrain, roles }: Pick<Service, "stoppedByDrain" | "roles">,
): boolean {
  return host.roles.some((role) => roles.includes(role)) && !(stoppedByDrain && isLeaving(host));
}
