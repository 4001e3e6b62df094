import type * as command from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";
import type { Cloud, HostConfig, NetworkName } from "../config";
import type { Secrets } from "../secrets";
import type { Files } from "./document";

/** What a backend makes its hosts from. */
export interface BackendArgs {
  readonly cloud: Cloud;
  readonly secrets: Secrets;
  /** The hosts that the state has. Default none. */
  readonly known?: readonly Pick<HostConfig, "name" | "rebuild">[];
}

/** How a lost host is made sure to be off: an agent of Pacemaker's, and what it needs on each host that runs it. */
export interface Fencing {
  /** Name of the agent, such as `fence_ipmilan`. */
  readonly agent: string;
  /** Of the BMC or hypervisor. */
  readonly address: string;
  readonly parameters: Readonly<Record<string, string | number>>;
  /** No secret is among the parameters: they are in files. */
  readonly files: Files;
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
  /** The component of all machines. It goes only with the whole cloud. */
  readonly backend?: pulumi.Resource;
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

/** Steps are deleted with their host, and run again when it is recreated or reinstalled. */
export function withMachine(
  host: Pick<Host, "machine" | "rebuild">,
): Pick<pulumi.CustomResourceOptions, "deletedWith" | "replaceWith" | "replacementTrigger"> {
  const { machine } = host;
  return {
    ...asRebuilt(host),
    ...(machine ? { deletedWith: machine, replaceWith: [machine] } : {}),
  };
}

/** Settings of every SSH connection. */
export function connectionDefaults({ timeFactor }: Pick<Cloud, "timeFactor">): {
  dialErrorLimit: number;
  perDialTimeout: number;
} {
  // Two dials, each with enough time for a busy host. components/hosts/supervisor.ts decides on more.
  return { dialErrorLimit: 1, perDialTimeout: 10 * timeFactor };
}
