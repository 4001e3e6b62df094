import { hyphenated } from "../../../../components/config/primitives";
import { isMap } from "../../../../components/config/tree";
import type { Draft } from "../draft";
import { type Site, withRole } from "./site";
import { isTrue, textOf } from "./template";
import { describeBackends, rbdSections } from "./volumes";

/** Where images, volumes and the servers' disks are. */

export function describeStorage(draft: Draft, site: Site): void {
  const { settings } = site;
  const controllers = withRole(site, "controller");
  const inCeph = {
    images: settings.isOn("glance_backend_ceph", controllers),
    volumes: settings.isOn("cinder_backend_ceph", controllers),
    disks: settings.isOn("nova_backend_ceph", withRole(site, "compute")),
  };
  if (Object.values(inCeph).includes(true)) {
    if (!settings.isOn("enable_ceph")) describeExistingCeph(draft, site);
    else
      draft.ask(
        "ceph.enabled",
        true,
        "the new cloud creates its own Ceph on empty disks, and takes over no data",
      );
    if (!inCeph.images)
      draft.doubt(
        "ceph",
        "the old cloud keeps its images elsewhere. With Ceph, the new one needs a pool and a user for Glance",
      );
    if (!inCeph.volumes)
      draft.doubt(
        "ceph",
        "the old cloud has no volumes in Ceph. The new one needs a pool and a user for Cinder",
      );
    if (!inCeph.disks) draft.set("nova.disks", "local");
  } else {
    draft.set("ceph.enabled", false);
    describeImageFolder(draft, site);
  }
  describeBackends(draft, site);
}

function describeImageFolder(draft: Draft, site: Site): void {
  const { settings } = site;
  const controllers = withRole(site, "controller");
  const folder = settings.text("glance_file_datadir_volume", controllers) ?? "";
  // Any other name is that of a container's volume.
  if (folder.startsWith("/")) draft.set("glance.folder", folder);
  else if (controllers.length > 1)
    draft.ask(
      "glance.folder",
      null,
      "a folder for images that all controllers share, such as by NFS",
    );
  for (const store of ["s3", "swift", "vmware"].filter((each) =>
    settings.isOn(`glance_backend_${each}`),
  ))
    draft.doubt(
      "ceph",
      `the old cloud has images in ${store}. Without Ceph, the new one keeps them in a folder`,
    );
}

function describeExistingCeph(draft: Draft, site: Site): void {
  const { overrides, settings } = site;
  const name = `${settings.text("ceph_cluster") ?? "ceph"}.conf`;
  const clusters = overrides.files
    .filter((file) => file === name || file.endsWith(`/${name}`))
    .map((file) => ({
      fsid: overrides.option([file], "global", "fsid"),
      monitors: monitorsOf(overrides.option([file], "global", "mon_host")),
    }));
  const monitors = clusters.find((each) => each.monitors.length > 0)?.monitors;
  const ids = [...new Set(clusters.flatMap(({ fsid }) => fsid ?? []))];
  draft.take("ceph.external.fsid", ids[0], "what `ceph fsid` prints");
  draft.take("ceph.external.monitors", monitors, "the addresses in `ceph mon dump`");
  if (ids.length > 1)
    draft.doubt(
      "ceph.external.fsid",
      `the site uses ${ids.length} clusters, and the new cloud only one`,
    );

  const glance = backendsOf(site, "glance");
  const cinder = backendsOf(site, "cinder");
  const nova = backendsOf(site, "nova");
  draft.ask(
    "ceph.external.pools",
    { images: glance[0]!.pool, vms: nova[0]!.pool, volumes: cinder[0]!.pool },
    "these are the old cloud's. Create others if both clouds will run at once",
  );
  draft.set("ceph.external.users", {
    cinder: cinder[0]!.user,
    glance: glance[0]!.user,
    ...(nova[0]!.user !== cinder[0]!.user && { nova: nova[0]!.user }),
  });

  const more = [...cinder.slice(1), ...rbdSections(site)].filter(
    ({ pool }) => pool !== cinder[0]!.pool,
  );
  if (more.length > 0)
    draft.ask(
      "ceph.tiers",
      more.map((each) => ({ name: hyphenated(each.name), pool: each.pool })),
      "Cinder's user has to reach these pools, in the same cluster",
    );
  const others = [glance, cinder].flatMap((all) =>
    all.slice(1).filter((each) => all === glance || each.cluster !== all[0]!.cluster),
  );
  if (others.length > 0)
    draft.doubt(
      "ceph.external",
      `the new cloud has one cluster, and one pool of images. That doesn't fit ${others.map((each) => each.name).join(", ")}`,
    );
}

/** Addresses or names, without Ceph's own ports. */
function monitorsOf(text = ""): string[] {
  const monitors = text
    .split(/[\s,;[\]]+/)
    .map((each) => each.replace(/^v[12]:|\/\d+$/g, "").replace(/:(?:3300|6789)$/, ""));
  return [...new Set(monitors.filter(Boolean))];
}

type Backend = Readonly<Record<"cluster" | "pool" | "user", string | undefined> & { name: string }>;

/** At least one. */
function backendsOf({ settings }: Site, service: string): Backend[] {
  const usual = {
    name: service,
    cluster: undefined,
    pool: settings.text(`ceph_${service}_pool_name`),
    user: settings.text(`ceph_${service}_user`),
  };
  const listed = [settings.value(`${service}_ceph_backends`)]
    .flat()
    .filter(isMap)
    .filter(({ enabled }) => enabled === undefined || isTrue(enabled))
    .map(({ cluster, name, pool, user }) => ({
      name: textOf(name) ?? service,
      cluster: textOf(cluster),
      pool: textOf(pool) ?? usual.pool,
      user: textOf(user) ?? usual.user,
    }));
  return listed.length > 0 ? listed : [usual];
}
