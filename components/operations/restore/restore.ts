import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../../config";
import { restoreOf } from "../../config/restore";
import type { StepContent } from "../../core/document";
import type { Service, StagePlan } from "../../core/service";
import { clusterOf, rbdOptions } from "../../shared/ceph-client/cluster";
import { monitors } from "../../shared/ceph-client/ceph-client";
import { BACKUP_SECONDS } from "../backup/backup";
import { CONTROL_PLANE } from "../backup/repository";

export function losesAllMonitors({ hosts }: Pick<Cloud, "hosts">): boolean {
  const all = monitors(hosts);
  return all.length > 0 && all.every(({ roles }) => roles.includes("controller"));
}

/** Hosts with OSDs that a restore doesn't reinstall, while it rebuilds all monitors. */
export function otherStorageHosts(cloud: Cloud): HostConfig[] {
  return presentHosts(hostsWith(cloud, "storage")).filter(
    ({ roles }) => losesAllMonitors(cloud) && !roles.includes("controller"),
  );
}

/** On such a host: its maps while they are carried to the repository, and then the tag that they have there. */
export const OFFER = "/var/lib/openstack-ha/ceph/offer.tar.gz";
export const OFFERED = "/var/lib/openstack-ha/ceph-offered";

export const tagOf = ({ id, rebuild }: { id: string; rebuild: number }): string =>
  `restore-${id.slice(0, 8)}-${rebuild}`;

/** For the steps of Ceph's daemons on such a host. They run again, and get keys that the new monitors know. */
export function restoredParam(
  cloud: Cloud,
  { name }: Pick<HostConfig, "name">,
): { restored?: string } {
  const restored = restoreOf(cloud);
  const isOther = otherStorageHosts(cloud).some((host) => host.name === name);
  return restored && isOther ? { restored: tagOf(restored) } : {};
}

function protectParams(cloud: Cloud): NonNullable<StepContent["params"]> {
  const { pools, tiers } = clusterOf(cloud);
  const computes = hostsWith(cloud, "compute");
  return {
    has_servers: computes.length > 0,
    others_have_servers: computes.some(({ roles }) => !roles.includes("controller")),
    pools:
      cloud.ceph.enabled && computes.length > 0
        ? [pools.volumes, ...tiers.map(({ pool }) => pool)]
        : [],
    rbd_options: rbdOptions(cloud),
  };
}

const stage =
  (...script: string[]): StagePlan["content"] =>
  ({ cloud, host, hosts }) => {
    const restored = restoreOf(cloud)!;
    return {
      params: {
        ...protectParams(cloud),
        all_monitors: losesAllMonitors(cloud),
        controller: host.roles.includes("controller"),
        file: CONTROL_PLANE,
        id: restored.id,
        leads: hosts.find(({ roles }) => roles.includes("controller"))!.name === host.name,
        tag: tagOf(restored),
      },
      script,
      timeout: BACKUP_SECONDS,
    };
  };

/** Reinstalled controllers begin with a backup. All other steps are those of any `up` (docs/decisions/0052). */
export const restore: Service = {
  name: "restore",
  layer: "operations",
  roles: ["controller", "compute", "network"],
  rare: true,
  when: (cloud) => restoreOf(cloud) !== undefined,
  mode: "per host",
  unbundled: true,
  why: "puts a backup on reinstalled controllers before their databases start",
  whenItDies: "nothing runs that could die",
  health: "the restore has ended",
  memoryMiB: 0,
  packages: [],
  ports: [],
  impacts: [],
  check: () => ({ verify: "restore/verify.sh" }),
  stages: {
    bootstrap: {
      after: ["backup.configure", "mariadb.configure"],
      content: stage("restore/load.sh"),
    },
    start: {
      after: ["cinder.configure"],
      afterAll: ["ceph.start", "mariadb.start", "ovn.start"],
      content: stage("restore/protect.sh", "restore/reconnect.sh"),
    },
    verify: {
      afterAll: [
        "backup.start",
        "ceph.verify",
        "ceph-mds.start",
        "keystone.start",
        "neutron.start",
      ],
      content: stage("restore/finish.sh"),
    },
  },
};
