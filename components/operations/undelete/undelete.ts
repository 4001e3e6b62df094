import { keepsDeleted } from "../../config/operations";
import { type Check, sortedJson } from "../../core/document";
import { jobFiles, timersOf } from "../../core/jobs";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { launcher } from "../../util/render";
import { DISK_PACKAGES, diskAccess, diskProgram } from "../disks/disks";

const NAME = "undelete";
const CODE = `/usr/local/lib/openstack-ha/${NAME}`;
const CONF = `/etc/openstack-ha/${NAME}.json`;
const TIMERS = timersOf(NAME);

/** undelete.py on a controller. */
export const UNDELETE = `/usr/local/sbin/openstack-ha-${NAME}`;

const check: Check = () => ({ params: { timers: TIMERS }, verify: "lib/verify-timers.sh" });

/** Nova and Cinder only rename a disk that they delete (scripts/lib/patches/keep_deleted.py). This removes it later. */
export const undelete: Service = {
  name: NAME,
  layer: "operations",
  roles: ["controller"],
  needsCompute: true,
  when: keepsDeleted,
  mode: "active/active",
  manager: "systemd",
  why: "removes deleted disks from Ceph when their time is up, or when Ceph fills up. The controller with the internal VIP does it",
  whenItDies: "the next controller with the VIP continues",
  health: "its timer runs",
  memoryMiB: 0,
  packages: DISK_PACKAGES,
  ownUnits: TIMERS,
  ports: [],
  impacts: [],
  check,
  needs: ["cinder", "nova"],
  removal: {
    content: () => ({
      params: { units: TIMERS },
      script: ["lib/stop-units.sh", "undelete/stop.sh"],
      timeout: 3600,
    }),
    afterAll: ["cinder.start", "nova-compute.start"],
    notice: "deleted disks can't be brought back any more",
  },
  stages: {
    configure: { content: (target) => ({ files: files(target) }) },
    start: {
      content: ({ cloud, host }) => ({ ...check(cloud, host), script: "lib/start-timers.sh" }),
    },
  },
};

function files(target: Target): ServiceFiles {
  const { cloud } = target;
  const { fullPercent, keepHours } = cloud.undelete;
  const config = { ...diskAccess(cloud), full_percent: fullPercent, keep_hours: keepHours };
  return {
    ...diskProgram(CODE, [`${NAME}/undelete.py`]),
    [CONF]: { content: sortedJson(config), mode: "0600" },
    [UNDELETE]: launcher(`${CODE}/undelete.py`, CONF),
    ...jobFiles(target, {
      name: NAME,
      description: "Remove the deleted disks whose time is up",
      when: ["OnActiveSec=2min", "OnUnitInactiveSec=2min"],
      command: `${UNDELETE} due`,
      options: ["TimeoutStartSec=6h"],
    }),
  };
}
