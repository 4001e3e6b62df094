import type * as command from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";
import type { Cloud, HostConfig, NetworkName } from "../config";
import type { Secrets } from "../secrets";
import type { Fencing } from "./fencing";

/** What a backend makes its hosts from. */
export interface BackendArgs {
  readonly cloud: Cloud;
  readonly secrets: Secrets;
  /** The hosts that the state has. Default none. */
  readonly known?: readonly Pick<HostConfig, "name" | "rebuild">[];
}

/**
 * A host that steps can run on. It is the same for each backend (lab, libvirt, inventory): code outside components/hosts/
 * must not depend on the backend.
 */
export interface Host extends HostConfig {
  /** How its SSH server is reached. The private key in it is secret. */
  readonly connection: pulumi.Input<command.types.input.remote.ConnectionArgs>;
  /** The name of its interface for each purpose; none where no role of it needs the network. */
  readonly nics: Readonly<Record<NetworkName, string>>;

  /** Whole disks for Ceph OSDs; a storage host without one uses a file. */
  readonly disks: readonly string[];
  /** Whether it can confine a guest's process by cgroups and namespaces of its own. */
  readonly confinesGuests: boolean;
  /** How Pacemaker powers it off. Undefined where nothing does. */
  readonly fencing?: Fencing;
  /** What has to exist before a step may run on it. */
  readonly up: readonly pulumi.Resource[];
  /** Pulumi deletes the host's steps with this resource, without running anything on the host. */
  readonly machine?: pulumi.Resource;
}

/**
 * Options of resources that are lost with a host's disks: Pulumi recreates them when the host is reinstalled. Always set,
 * because Pulumi ignores a trigger that is new.
 */
export function asRebuilt({
  rebuild,
}: Pick<HostConfig, "rebuild">): Pick<pulumi.CustomResourceOptions, "replacementTrigger"> {
  return { replacementTrigger: rebuild };
}
