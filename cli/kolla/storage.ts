import { describeExistingCeph, poolsInUse } from "./ceph";
import { type Site, withRole } from "./site";
import { confOf } from "./overrides";
import { describeBackends } from "./volumes";

/** Where images, volumes and the servers' disks are. Returns whether the new cloud has volumes. */
export function describeStorage(site: Site): boolean {
  const { cinder, ledger, settings } = site;
  const pools = poolsInUse(site);
  const { disks, images, volumes } = pools;
  const isOwn = settings.isOn("enable_ceph");
  const hasCeph = isOwn || [disks, images, volumes].some(({ value }) => value);
  if (isOwn)
    ledger
      .from("enable_ceph", ...[disks, images, volumes].filter(({ value }) => value))
      .ask(
        "ceph.enabled",
        true,
        "the new cloud creates its own Ceph on empty disks, and takes over no data",
      );
  else if (hasCeph) describeExistingCeph(site, pools);
  else {
    ledger.from().set("ceph.enabled", false);
    describeImageFolder(site);
  }
  const doubt = (question: string): void => {
    ledger.from().doubt("ceph", question);
  };
  if (hasCeph && !images.value)
    doubt(
      "the old cloud keeps its images elsewhere. With Ceph, the new one needs a pool and a user for Glance",
    );
  if (hasCeph && !volumes.value)
    doubt("the old cloud has no volumes in Ceph. The new one needs a pool and a user for Cinder");
  if (hasCeph && !disks.value) ledger.from(disks).set("nova.disks", "local");

  const hasVolumes = describeBackends(site) || hasCeph;
  if (!hasVolumes)
    doubt(
      "this cloud has no volumes, and `./cloud import` needs them for the servers' disks. Add Ceph or volumeBackends (docs/storage.md)",
    );
  else if (cinder.backends.length > 0 && !settings.isSet("enable_cinder"))
    doubt("enable_cinder is not set, so the old cloud has never used its backends for volumes");
  return hasVolumes;
}

function describeImageFolder(site: Site): void {
  const { ledger, overrides, settings } = site;
  const controllers = withRole(site, "controller");
  const folder = settings.found("glance_file_datadir_volume", controllers);
  // Any other name is that of a container's volume.
  if (folder.value?.startsWith("/")) ledger.from(folder).set("glance.folder", folder.value);
  else if (controllers.length > 1)
    ledger
      .from(folder)
      .ask("glance.folder", null, "a folder for images that all controllers share, such as by NFS");
  const stores = overrides.option(
    confOf("glance", "glance-api", controllers),
    "DEFAULT",
    "enabled_backends",
  );
  for (const store of ["s3", "swift", "vmware"])
    if (stores ? stores.value?.includes(`:${store}`) : settings.isOn(`glance_backend_${store}`))
      ledger
        .from(stores ?? `glance_backend_${store}`)
        .doubt(
          "ceph",
          `the old cloud has images in ${store}. Without Ceph, the new one keeps them in a folder`,
        );
}
