import { type Cloud, hostsWith } from "../../config";
import { restoreOf, tagOf } from "../../config/restore";
import type { StepContent } from "../../core/document";
import type { Service, StagePlan } from "../../core/service";
import { clusterOf, rbdOptions } from "../../shared/ceph-client/cluster";
import { BACKUP_SECONDS } from "../backup/backup";
import { CONTROL_PLANE } from "../backup/repository";
import { losesAllMonitors } from "../../shared/ceph/restored";

/** On one of the `otherStorageHosts`: its maps while they are carried to the repository, and then the tag that they have there. */
export const OFFER = "/var/lib/openstack-ha/ceph/offer.tar.gz";
export const OFFERED = "/var/lib/openstack-ha/ceph-offered";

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
