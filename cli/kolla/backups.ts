import { DRIVERS } from "./cinder";
import { confOf } from "./overrides";
import type { Found } from "./settings";
import { type Site, withRole } from "./site";
import { withoutLogin } from "./volumes";

/** Backups of volumes. Returns the inputs that give the new cloud that service, if any do. */
export function describeBackups(site: Site, hasVolumes: boolean): Found<unknown> | undefined {
  const { cinder, ledger, overrides, settings } = site;
  if (!settings.isOn("enable_cinder") || !settings.isOn("enable_cinder_backup")) return undefined;
  const conf = confOf("cinder", "cinder-backup", withRole(site, "controller"));
  const over = (setting: string, option: string): Found =>
    overrides.over(settings.found(setting), conf, "DEFAULT", option);
  const take = (option: string, setting: string, override: string): void => {
    const found = over(setting, override);
    ledger
      .from(found)
      .take(
        `volumeBackups.${option}`,
        withoutLogin(found),
        `the site's files don't tell ${setting}`,
      );
  };
  const driver = over("cinder_backup_driver", "backup_driver");
  const store = driver.value?.replace(/^cinder\.backup\.drivers\.(\w+).*/, "$1");
  const service = { value: true, from: ["enable_cinder_backup", ...driver.from] };
  switch (hasVolumes && store) {
    case false:
      return undefined;
    case "ceph":
      // The service and this driver are kolla-ansible's defaults, also for a site without Ceph.
      if (!cinder.backends.some((each) => each.driver === DRIVERS.rbd)) return undefined;
      if (settings.isOn("enable_ceph")) return service;
      take("ceph.pool", "ceph_cinder_backup_pool_name", "backup_ceph_pool");
      take("ceph.user", "ceph_cinder_backup_user", "backup_ceph_user");
      return service;
    case "nfs":
      take("nfs.share", "cinder_backup_share", "backup_share");
      if (over("cinder_backup_mount_options_nfs", "backup_mount_options").value)
        take("nfs.options", "cinder_backup_mount_options_nfs", "backup_mount_options");
      return service;
    case "s3":
      take("s3.url", "cinder_backup_s3_url", "backup_s3_endpoint_url");
      take("s3.bucket", "cinder_backup_s3_bucket", "backup_s3_store_bucket");
      ledger
        .from("cinder_backup_s3_access_key", "s3_access_key")
        .ask(
          "volumeBackups.s3.accessKey",
          null,
          "the access key. Set its secret key as secrets.cinder-backup-bucket",
        );
      return service;
    default:
      ledger
        .from(driver)
        .doubt(
          "services",
          `the old cloud backs up volumes to ${store ?? "another store"}. The new one can use Ceph, NFS or S3 (docs/services.md)`,
        );
      return undefined;
  }
}
