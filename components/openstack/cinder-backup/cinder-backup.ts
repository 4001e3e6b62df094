import type { Cloud } from "../../config";
import { type Check, withParams } from "../../core/document";
import { dropInPath } from "../../util/render";
import type { Service } from "../../core/service";
import { trusting } from "../../security/sandbox";
import { keyOf, keyringPath } from "../../shared/ceph-client/ceph-client";
import { configFolder } from "../api";
import { daemonCommand, dropIn, PERSISTENT } from "../oslo";

const NAME = "cinder-backup";
const POOL = "backups";
const CINDER_CONF = "/etc/cinder/cinder.conf";
/** A change of cinder.conf would restart Cinder's other daemons. */
const CONF = "/etc/cinder/backup.conf";
const FILES = [CINDER_CONF, CONF, dropInPath(NAME), keyringPath(NAME)];
const command = (cloud: Cloud): string => daemonCommand(cloud, "cinder", NAME, [CINDER_CONF, CONF]);

const check: Check = () => ({
  params: { units: [`${NAME}.service`] },
  verify: `${NAME}/verify.sh`,
});

export const cinderBackup: Service = {
  name: NAME,
  layer: "openstack",
  roles: ["controller"],
  needsCompute: true,
  rare: true,
  mode: "active/active",
  manager: "systemd",
  why: "backups are in Ceph, so each controller can restore all of them",
  whenItDies:
    "the other controllers take over. A backup or restore that it was working on fails when it returns",
  health: "it has reported lately",
  memoryMiB: 150,
  upgrade: {},
  packages: [NAME],
  units: [`${NAME}.service`],
  ports: [],
  dashboard: ['OPENSTACK_CINDER_FEATURES = {"enable_backup": True}'],
  inCeph: {
    application: "rbd",
    pools: [POOL],
    capabilities: {
      mon: "profile rbd",
      mgr: `profile rbd pool=${POOL}`,
      osd: `profile rbd pool=${POOL}`,
    },
  },
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "Cinder's backup service",
      turns: true,
      notice: "a backup or restore that it is working on fails",
      apiCallsMayFail: true,
    },
  ],
  check,
  needs: ["ceph", "cinder"],
  stages: {
    configure: {
      after: ["cinder.configure"],
      content: ({ cloud }) => ({
        directories: configFolder("cinder"),
        files: {
          ...keyOf(NAME, "cinder"),
          [CONF]: {
            content: {
              DEFAULT: {
                backup_ceph_pool: POOL,
                backup_ceph_user: NAME,
                backup_driver: "cinder.backup.drivers.ceph.CephBackupDriver",
              },
            },
            mode: "0640",
            group: "cinder",
            options: { namespaces: ["cinder"] },
          },
          [dropInPath(NAME)]: {
            content: dropIn(NAME, command(cloud), ...PERSISTENT, ...trusting(cloud)),
          },
        },
      }),
    },
    start: {
      reads: ["cinder.configure"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: FILES }),
        script: "lib/start-units.sh",
      }),
    },
  },
};
