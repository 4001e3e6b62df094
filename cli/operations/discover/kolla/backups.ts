import type { Draft } from "../draft";
import { type Site, withRole } from "./site";

/** Backups of volumes. Returns whether the new cloud has them. */
export function describeBackups(draft: Draft, site: Site): boolean {
  const { settings } = site;
  if (!settings.isOn("enable_cinder") || !settings.isOn("enable_cinder_backup")) return false;
  const take = (option: string, setting: string): void => {
    const value = settings.text(setting);
    // A URL can have a password.
    draft.take(
      `volumeBackups.${option}`,
      value?.includes("@") ? undefined : value,
      `the site's files don't tell ${setting}`,
    );
  };
  const driver = settings.text("cinder_backup_driver");
  switch (driver) {
    case "ceph":
      // The service and this driver are kolla-ansible's defaults, also for a site without Ceph.
      if (!settings.isOn("cinder_backend_ceph", withRole(site, "controller"))) return false;
      if (settings.isOn("enable_ceph")) return true;
      take("ceph.pool", "ceph_cinder_backup_pool_name");
      take("ceph.user", "ceph_cinder_backup_user");
      return true;
    case "nfs":
      take("nfs.share", "cinder_backup_share");
      if (settings.isSet("cinder_backup_mount_options_nfs"))
        take("nfs.options", "cinder_backup_mount_options_nfs");
      return true;
    case "s3":
      take("s3.url", "cinder_backup_s3_url");
      take("s3.bucket", "cinder_backup_s3_bucket");
      draft.ask(
        "volumeBackups.s3.accessKey",
        null,
        "the access key. Set its secret key as secrets.cinder-backup-bucket",
      );
      return true;
    default:
      draft.doubt(
        "services",
        `the old cloud backs up volumes to ${driver ?? "another store"}. The new one can use Ceph, NFS or S3 (docs/services.md)`,
      );
      return false;
  }
}
