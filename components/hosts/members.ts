import type { Cloud, HostConfig } from "../config";
import type { Host } from "../core/host";

/** The type of what stands for a host in the stack's state. */
export const MEMBER = "openstack-ha:hosts:Member";

const NAME = "host-";

export const memberName = (host: string): string => `${NAME}${host}`;

/** The host that a resource of this type stands for. */
export function hostOfMember(name: string): string {
  return name.slice(NAME.length);
}

/** What the state says of a host. */
export interface MemberRecord {
  /** Its number; a state of an earlier version has none. */
  readonly id?: number;
  readonly roles: Host["roles"];
  readonly retired?: Host["roles"];
  readonly rebuild: number;
  readonly state: Host["state"];
  /** Its rack in Ceph's CRUSH map. */
  readonly rack?: string;
  readonly availabilityZone?: string;
  readonly disks?: readonly string[];
}

export function rackOf({ ceph }: Pick<Cloud, "ceph">, host: HostConfig): string | undefined {
  return ceph.failureDomain === "rack" && host.roles.includes("storage")
    ? host.failureDomain
    : undefined;
}
