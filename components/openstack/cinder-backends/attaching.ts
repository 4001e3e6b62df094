import type { Cloud, HostConfig } from "../../config";
import { type IniSections, lines } from "../../util/render";
import type { ServiceFiles } from "../../core/service";

/** What a host needs to attach the volumes of `volumeBackends`. Nova and Cinder both do that, with the library os-brick. */

type Named = Pick<HostConfig, "name">;

const LOCKS = "/run/os-brick";
export const LOCKS_FILE = "/etc/tmpfiles.d/openstack-ha-os-brick.conf";
export const MULTIPATH_FILE = "/etc/multipath/conf.d/openstack-ha.conf";

export function usesMultipath({ volumeBackends }: Cloud): boolean {
  return volumeBackends.some(({ multipath }) => multipath);
}

function runsBoth({ hosts, volumeBackends }: Cloud, { name }: Named): boolean {
  const { roles } = hosts.find((host) => host.name === name)!;
  const runsCinder = roles.includes("controller") || roles.includes("volume");
  return volumeBackends.length > 0 && runsCinder && roles.includes("compute");
}

/** With separate locks, Cinder could log out of an iSCSI target while Nova attaches a volume of it. */
export function sharedLocks(cloud: Cloud, host: Named): IniSections {
  return runsBoth(cloud, host) ? { os_brick: { lock_path: LOCKS } } : {};
}

export function attachingFiles(cloud: Cloud, host: Named): ServiceFiles {
  return {
    ...(runsBoth(cloud, host) && {
      [LOCKS_FILE]: {
        content: lines(
          `d ${LOCKS} 0770 root root`,
          // Each opens the files that the other has created, whatever its umask.
          `a ${LOCKS} - - - - u:cinder:rwx,u:nova:rwx,d:u:cinder:rw,d:u:nova:rw`,
        ),
      },
    }),
    ...(usesMultipath(cloud) && {
      [MULTIPATH_FILE]: {
        content: lines(
          "defaults {",
          // Only the devices that os-brick names, and so never a disk of the host.
          "    find_multipaths strict",
          // An array can give a path's number to another tenant's volume.
          "    recheck_wwid yes",
          // The partitions are the tenant's.
          "    skip_kpartx yes",
          "    user_friendly_names no",
          "}",
        ),
      },
    }),
  };
}
