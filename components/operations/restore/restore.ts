import { type Cloud, hostsWith } from "../../config";
import { CLOSED, CLOSED_PATH, restoreOf, tagOf } from "../../config/restore";
import { scriptFile, type StepContent } from "../../core/document";
import { noticed } from "../../core/operations";
import type { Service, ServiceFiles, StagePlan, Target } from "../../core/service";
import { keystoneUrl } from "../../openstack/oslo";
import { lines } from "../../util/render";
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
        closed: CLOSED,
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

const AWAIT_REPAIR = "/usr/local/lib/openstack-ha/await-repair.sh";

/** At its start, nova-compute boots the servers that its host's records name. protect.sh deals with those of a controller. */
function awaitRepair({ cloud, host: { roles } }: Target): ServiceFiles {
  if (!roles.includes("compute") || roles.includes("controller")) return {};
  const url = new URL(CLOSED_PATH, keystoneUrl(cloud, "internal")).href;
  return {
    [AWAIT_REPAIR]: { content: scriptFile("restore/await-repair.sh"), mode: "0755" },
    "/etc/systemd/system/nova-compute.service.d/restore.conf": {
      content: lines("[Service]", `ExecStartPre=+${AWAIT_REPAIR} ${url}`),
    },
  };
}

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
  operations: {
    notices: { script: "restore/notices.sh", params: () => ({ closed: CLOSED }) },
    alerts: [
      {
        name: "CloudClosed",
        ...noticed("closed"),
        minutes: 5,
        severity: "critical",
        cause:
          "The databases are those of a backup. Users get HTTP 503 until they agree with the hosts and with Ceph.",
        remedy: "Run `./cloud restore --repair`.",
      },
    ],
  },
  packages: [],
  ports: [],
  impacts: [],
  check: () => ({ verify: "restore/verify.sh" }),
  stages: {
    bootstrap: {
      after: ["backup.configure", "mariadb.configure"],
      content: (target) => ({ ...stage("restore/load.sh")(target), files: awaitRepair(target) }),
    },
    start: {
      after: ["cinder.configure"],
      afterAll: ["ceph.start", "mariadb.start", "ovn.start", "restore.bootstrap"],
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
