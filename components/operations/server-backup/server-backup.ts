import type { Cloud } from "../../config";
import { type Check, sortedJson, withParams } from "../../core/document";
import { jobFiles, jobUnit, timersOf } from "../../core/jobs";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { others } from "../../secrets/versions";
import { launcher } from "../../util/render";
import { resticFiles } from "../backup/repository";
import { DISK_PACKAGES, diskAccess, diskProgram } from "../disks/disks";
import { holdAccess } from "../server-hold/server-hold";
import { operations } from "./operations";

const NAME = "server-backup";
const CODE = `/usr/local/lib/openstack-ha/${NAME}`;
const CONF = `/etc/openstack-ha/${NAME}/job.json`;
const RESTIC = `/etc/openstack-ha/${NAME}/restic`;
const TIMERS = timersOf(NAME);
const MODULES =
  "server_backup bring_back folder inventory job layers moment pools repository schedule take";

/** job/server_backup.py on a controller. */
export const SERVER_BACKUP = `/usr/local/sbin/openstack-ha-${NAME}`;

const check: Check = () => ({ params: { timers: TIMERS }, verify: "lib/verify-timers.sh" });

/** Ceph's snapshots and diffs, and restic (docs/decisions/0074). */
export const serverBackup: Service = {
  name: NAME,
  layer: "operations",
  roles: ["controller"],
  rare: true,
  needsCompute: true,
  when: (cloud) => cloud.serverBackups !== undefined,
  mode: "active/active",
  manager: "systemd",
  why: "backs up servers (VMs) and volumes, and restores a sample each night. The controller with the internal VIP does it",
  whenItDies: "the next controller with the VIP goes on within minutes",
  health: "its timer runs",
  memoryMiB: 0,
  // Estimated: restic's index of 20 TiB.
  reserve: () => ({ memoryMiB: 2048, cpus: 0 }),
  operations,
  packages: [...DISK_PACKAGES, "fuse3", "openssh-client", "python3-fusepy", "restic"].sort(),
  ownUnits: TIMERS,
  ports: [],
  impacts: [],
  check,
  needs: ["cinder", "neutron", "nova"],
  removal: {
    content: () => ({
      params: { units: [...TIMERS, `${jobUnit(NAME)}.service`] },
      script: ["lib/stop-units.sh", "server-backup/stop.sh"],
      timeout: 3600,
    }),
    afterAll: [],
    notice: "servers and volumes get no more backups. The repository stays",
  },
  stages: {
    configure: {
      content: (target) => ({
        directories: { [RESTIC]: { mode: "0700", purge: true } },
        files: files(target),
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { repository: cloud.serverBackups!.repository }),
        secrets: others(cloud, NAME),
        script: ["backup/repository.sh", "server-backup/start.sh", "lib/start-timers.sh"],
      }),
    },
  },
};

export function jobSettings(cloud: Cloud): Record<string, unknown> {
  const { policies, readMiB } = cloud.serverBackups!;
  const all = Object.entries(policies);
  return {
    ...diskAccess(cloud),
    default: all.find(([, policy]) => policy.default)?.[0] ?? null,
    hold: holdAccess(cloud),
    policies: Object.fromEntries(
      all.map(([name, { at, keep }]) => {
        const rules = Object.entries(keep).map(([unit, count]) => `--keep-${unit}=${count}`);
        // Or a backup by hand, after a mishap, would replace that of the night before.
        return [name, { at: [at].flat(), keep: ["--keep-within=2d", ...rules] }];
      }),
    ),
    read_mib: readMiB,
    restic: `${RESTIC}/run`,
  };
}

function files(target: Target): ServiceFiles {
  const { cloud } = target;
  return {
    ...diskProgram(
      CODE,
      MODULES.split(" ").map((name) => `${NAME}/job/${name}.py`),
    ),
    ...resticFiles(RESTIC, cloud.stack, cloud.serverBackups!, NAME),
    [CONF]: { content: sortedJson(jobSettings(cloud)), mode: "0600" },
    [SERVER_BACKUP]: launcher(`${CODE}/server_backup.py`, CONF),
    ...jobFiles(target, {
      name: NAME,
      description: "Back up the servers and volumes that are due",
      // The first run waits for the rest of the `up` that brings it.
      when: ["OnActiveSec=30min", "OnUnitInactiveSec=5min"],
      command: `${SERVER_BACKUP} due`,
      options: ["Nice=10", "CPUWeight=20"],
    }),
  };
}
