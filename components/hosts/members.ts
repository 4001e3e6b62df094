import * as pulumi from "@pulumi/pulumi";
import type { Cloud, HostConfig } from "../config";
import { isRemovable } from "../config/storage";
import type { Host } from "./host";

/** The type of what stands for a host in the stack's state. */
export const MEMBER = "openstack-ha:hosts:Member";

const NAME = "host-";

/** The host that a resource of this type stands for. */
export function hostOfMember(name: string): string {
  return name.slice(NAME.length);
}

/** What the state says of a host. */
export interface MemberRecord {
  /** Its number; a state of an earlier version has none. */
  readonly id?: number;
  readonly roles: Host["roles"];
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

/**
 * Records a host in the stack's state. It is protected until the host is drained or absent, so Pulumi refuses, already in the preview,
 * to remove a host that is still in use.
 */
export class Member extends pulumi.ComponentResource {
  /** @param ready Of a drained host, also the steps that move its servers and data away. */
  constructor(
    cloud: Cloud,
    host: Host,
    ready: readonly pulumi.Resource[],
    options: pulumi.ComponentResourceOptions,
  ) {
    super(
      MEMBER,
      `${NAME}${host.name}`,
      {},
      {
        ...options,
        // Pulumi deletes dependents first, so the host stays until this is deleted.
        dependsOn: [...ready],
        protect: host.state === "active" || !isRemovable(host),
      },
    );
    const rack = rackOf(cloud, host);
    const { availabilityZone, disks, id, roles, rebuild, state } = host;
    this.registerOutputs({
      id,
      roles,
      rebuild,
      state,
      ...(availabilityZone ? { availabilityZone } : {}),
      ...(rack ? { rack } : {}),
      ...(cloud.backend === "inventory" && disks.length > 0 ? { disks } : {}),
    } satisfies MemberRecord);
  }
}
