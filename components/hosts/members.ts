import * as pulumi from "@pulumi/pulumi";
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
}

/**
 * Records a host in the stack's state. It is protected until the host is drained, so Pulumi refuses, already in the preview,
 * to remove a host that is still in use.
 */
export class Member extends pulumi.ComponentResource {
  /** @param drained The step that moves its servers away, if it is to be drained. */
  constructor(
    host: Host,
    ready: readonly pulumi.Resource[],
    drained: pulumi.Resource | undefined,
    options: pulumi.ComponentResourceOptions,
  ) {
    super(
      MEMBER,
      `${NAME}${host.name}`,
      {},
      {
        ...options,
        // Pulumi deletes dependents first, so the host stays until this is deleted.
        dependsOn: [...ready, ...(drained ? [drained] : [])],
        protect: drained === undefined,
      },
    );
    const { id, roles, rebuild, state } = host;
    this.registerOutputs({ id, roles, rebuild, state } satisfies MemberRecord);
  }
}
