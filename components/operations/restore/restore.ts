import type { Cloud } from "../../config";
import { restoreOf } from "../../config/restore";
import type { Service, StagePlan } from "../../core/service";
import { monitors } from "../../shared/ceph-client/ceph-client";
import { BACKUP_SECONDS } from "../backup/backup";
import { CONTROL_PLANE } from "../backup/repository";

export function losesAllMonitors({ hosts }: Pick<Cloud, "hosts">): boolean {
  const all = monitors(hosts);
  return all.length > 0 && all.every(({ roles }) => roles.includes("controller"));
}

const stage =
  (script: string): StagePlan["content"] =>
  ({ cloud, host, hosts }) => {
    const { id, rebuild } = restoreOf(cloud)!;
    return {
      params: {
        all_monitors: losesAllMonitors(cloud),
        controller: host.roles.includes("controller"),
        file: CONTROL_PLANE,
        id,
        leads: hosts.find(({ roles }) => roles.includes("controller"))!.name === host.name,
        tag: `restore-${id.slice(0, 8)}-${rebuild}`,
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
    start: { afterAll: ["ovn.start"], content: stage("restore/reconnect.sh") },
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
