import type { Cloud } from "../../config";
import { type Check, withParams } from "../../core/document";
import { dropInPath, type IniSections, secret } from "../../util/render";
import type { Service } from "../../core/service";
import { patchLines } from "../../release/patches";
import { trusting } from "../../security/sandbox";
import { keyOf, keyringPath } from "../../shared/ceph-client/ceph-client";
import { configFolder } from "../api";
import { daemonCommand, dropIn, PERSISTENT } from "../oslo";
import { BACKUPS_IN_CEPH } from "../../config/primitives";
import { backupsInCeph, hasBackupUser } from "../../config/volume-backups";
import { EXTERNAL_CONF } from "../../shared/ceph-client/cluster";

const NAME = "cinder-backup";
const POOL = BACKUPS_IN_CEPH.pool;
const CINDER_CONF = "/etc/cinder/cinder.conf";
/** A change of cinder.conf would restart Cinder's other daemons. */
const CONF = "/etc/cinder/backup.conf";
const FILES = [CINDER_CONF, CONF, dropInPath(NAME), keyringPath(NAME)];
const command = (cloud: Cloud): string => daemonCommand(cloud, "cinder", NAME, [CINDER_CONF, CONF]);

/** The scheduler refuses backups until it has heard of the service. By default, that takes up to two minutes after a start. */
const ANNOUNCES_ITSELF = {
  backup_driver_stats_polling_interval: 10,
  periodic_fuzzy_delay: 0,
  periodic_interval: 2,
};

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
  why: "backups are in Ceph, NFS or S3, so each controller can restore all of them",
  whenItDies:
    "the other controllers take over. A backup or restore that it was working on fails when it returns",
  health: "it has reported lately",
  memoryMiB: 150,
  upgrade: {},
  packages: [NAME],
  extraPackages: ({ cloud }) => [
    ...(cloud?.volumeBackups?.nfs ? ["nfs-common"] : []),
    ...(cloud?.volumeBackups?.s3 ? ["python3-boto3"] : []),
  ],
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
          ...(hasBackupUser(cloud) && keyOf(backupsInCeph(cloud)!.user, "cinder", NAME)),
          [CONF]: {
            content: { DEFAULT: { ...driverOptions(cloud), ...ANNOUNCES_ITSELF } },
            mode: "0640",
            group: "cinder",
            options: { namespaces: ["cinder"] },
          },
          [dropInPath(NAME)]: {
            content: dropIn(
              NAME,
              command(cloud),
              ...PERSISTENT,
              ...trusting(cloud),
              ...patchLines(cloud, NAME),
            ),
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

function driverOptions(cloud: Cloud): IniSections[string] {
  const { nfs, s3 } = cloud.volumeBackups ?? {};
  if (nfs)
    return {
      backup_driver: "cinder.backup.drivers.nfs.NFSBackupDriver",
      ...(nfs.options && { backup_mount_options: nfs.options }),
      backup_share: nfs.share,
    };
  if (s3)
    return {
      backup_driver: "cinder.backup.drivers.s3.S3BackupDriver",
      // Otherwise boto takes REQUESTS_CA_BUNDLE for a file, and here it is a folder.
      backup_s3_ca_cert_file: "/etc/ssl/certs/ca-certificates.crt",
      backup_s3_endpoint_url: s3.url,
      backup_s3_store_access_key: s3.accessKey,
      backup_s3_store_bucket: s3.bucket,
      backup_s3_store_secret_key: secret(`${NAME}-bucket`),
    };
  const { pool, user } = backupsInCeph(cloud)!;
  return {
    ...(cloud.ceph.external && { backup_ceph_conf: EXTERNAL_CONF }),
    backup_ceph_pool: pool,
    backup_ceph_user: user,
    backup_driver: "cinder.backup.drivers.ceph.CephBackupDriver",
  };
}
