import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../../config";
import { isVoter } from "../../config/rooms";
import { restoreOf, tagOf } from "../../config/restore";
import { monitors } from "../ceph-client/ceph-client";

/** What a restore of the control plane means for Ceph's hosts. */

export function losesAllMonitors({ hosts }: Pick<Cloud, "hosts">): boolean {
  const all = monitors(hosts);
  return all.length > 0 && all.every(isVoter);
}

/** Hosts with OSDs that a restore doesn't reinstall, while it rebuilds all monitors. */
export function otherStorageHosts(cloud: Cloud): HostConfig[] {
  return presentHosts(hostsWith(cloud, "storage")).filter(
    ({ roles }) => losesAllMonitors(cloud) && !roles.includes("controller"),
  );
}

/** For the steps of Ceph's daemons on such a host. They run again, and get keys that the new monitors know. */
export function restoredParam(
  cloud: Cloud,
  { name }: Pick<HostConfig, "name">,
): { restored?: string } {
  const restored = restoreOf(cloud);
  const isOther = otherStorageHosts(cloud).some((host) => host.name === name);
  return restored && isOther ? { restored: tagOf(restored) } : {};
}
