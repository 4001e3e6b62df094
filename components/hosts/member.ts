import * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import { isEmptied, isRemovable } from "../config/storage";
import type { Host } from "../core/host";
import { MEMBER, memberName, type MemberRecord, rackOf } from "./members";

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
      memberName(host.name),
      {},
      {
        ...options,
        // Pulumi deletes dependents first, so the host stays until this is deleted.
        dependsOn: [...ready],
        protect: !isEmptied(host) && !(host.state === "absent" && isRemovable(host)),
      },
    );
    const rack = rackOf(cloud, host);
    const { availabilityZone, disks, id, roles, rebuild, retired, state } = host;
    this.registerOutputs({
      id,
      roles,
      rebuild,
      state,
      ...(retired && { retired }),
      ...(availabilityZone ? { availabilityZone } : {}),
      ...(rack ? { rack } : {}),
      ...(cloud.backend === "inventory" && disks.length > 0 ? { disks } : {}),
    } satisfies MemberRecord);
  }
}
