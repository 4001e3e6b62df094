import type { Cloud, HostConfig, Role } from "./cloud";
import { once } from "../util/once";

/** Questions about a cloud's hosts. */

/** The hosts that have a role, by id. */
export function hostsWith(cloud: Pick<Cloud, "hosts">, role: Role): readonly HostConfig[] {
  return withRole(cloud.hosts, role);
}

const withRole = once((hosts: Cloud["hosts"], role: Role): readonly HostConfig[] =>
  hosts.filter((host) => host.roles.includes(role)),
);

/** Management addresses of the other controllers. */
export function otherControllers(
  cloud: Pick<Cloud, "hosts">,
  host: Pick<HostConfig, "name">,
): string[] {
  return hostsWith(cloud, "controller")
    .filter(({ name }) => name !== host.name)
    .map(({ addresses }) => addresses.management);
}

/** The hosts that are there: not those whose state is `absent`. */
export function presentHosts<H extends Pick<HostConfig, "state">>(hosts: readonly H[]): H[] {
  return hosts.filter(({ state }) => state !== "absent");
}

/** What the cloud calls a host. RabbitMQ, Ceph and Nova agree on a name only if it has no domain. */
export function shortName(name: string): string {
  return name.trim().toLowerCase().replace(/\..*/, "");
}

/** The devices that Ceph writes to: the disks of OSDs, then those of their databases. */
export function cephDevices({ disks, osds = [] }: Pick<HostConfig, "disks" | "osds">): string[] {
  return [...disks, ...osds.flatMap(({ database }) => database ?? [])];
}

/** Those by which compute hosts reach each other: a resize uses the first, and a live migration the last. */
export function computeAddresses({ addresses }: Pick<HostConfig, "addresses">): string[] {
  return [...new Set([addresses.management, addresses.migration])];
}
