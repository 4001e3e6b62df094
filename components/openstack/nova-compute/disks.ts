import { type Cloud, type HostConfig, hostsWith } from "../../config";
import { once } from "../../util/once";
import { operatorOptions } from "../../core/options";
import { type IniSections, merged } from "../../util/render";
import { clusterOf } from "../../shared/ceph-client/cluster";
import { groupsOf } from "../../config/groups";

/**
 * Where compute hosts keep the disks of servers that boot from an image. The option `config` can change that for each host. Nova
 * doesn't compare it: if a server's new host doesn't find its disk, it makes a new one from the image.
 */

export function plannedDisks(
  cloud: Cloud,
  host: Pick<HostConfig, "groups">,
): Cloud["nova"]["disks"] {
  return groupsOf(cloud, host).find(({ disks }) => disks)?.disks ?? cloud.nova.disks;
}

/** For the section libvirt of nova.conf. */
export function diskOptions(cloud: Cloud, host: Pick<HostConfig, "groups">): IniSections[string] {
  const { conf, pools } = clusterOf(cloud);
  return plannedDisks(cloud, host) === "local"
    ? { images_type: "qcow2" }
    : { images_rbd_ceph_conf: conf, images_rbd_pool: pools.vms, images_type: "rbd" };
}

/** What the operator has set in the section libvirt of a host's nova.conf. */
export function libvirtOptions(
  cloud: Cloud,
  host: Pick<HostConfig, "name" | "roles">,
): IniSections[string] {
  return merged(operatorOptions(cloud, host, "nova.conf")).libvirt ?? {};
}

/** `rbd:POOL`, or Nova's name for a kind of local disks, such as `qcow2`. */
export function disksOf(cloud: Cloud, host: Pick<HostConfig, "groups" | "name" | "roles">): string {
  const options: IniSections[string] = {
    ...diskOptions(cloud, host),
    ...libvirtOptions(cloud, host),
  };
  const type = String(options.images_type);
  return type === "rbd" ? `rbd:${String(options.images_rbd_pool)}` : type;
}

/** `disksOf` each compute host, by its name. */
export const disksByHost = once((cloud: Cloud): Readonly<Record<string, string>> =>
  Object.fromEntries(hostsWith(cloud, "compute").map((host) => [host.name, disksOf(cloud, host)])),
);
