import type { Cloud } from "../../config";
import { uuidFor } from "../../util/render";

/** The Ceph cluster as its clients see it, be it the cloud's own or not. */
export interface Cluster {
  readonly conf: string;
  readonly fsid: string;
  readonly pools: Readonly<Record<"images" | "vms" | "volumes", string>>;
  readonly users: Readonly<Record<"cinder" | "glance", string> & { nova?: string | undefined }>;
  readonly tiers: readonly Readonly<Record<"deviceClass" | "name" | "pool", string>>[];
}

/** An existing cluster may run on the same hosts, and /etc/ceph/ceph.conf is then its own. */
export const EXTERNAL_CONF = "/etc/ceph/openstack-ha/ceph.conf";

export function clusterOf(cloud: Cloud): Cluster {
  const { external, tiers } = cloud.ceph;
  return {
    conf: external ? EXTERNAL_CONF : "/etc/ceph/ceph.conf",
    fsid: uuidFor(cloud, "ceph"),
    pools: { images: "images", vms: "vms", volumes: "volumes" },
    users: { cinder: "cinder", glance: "glance" },
    ...external,
    tiers: tiers.map(({ name, deviceClass = name, pool = `volumes-${name}` }) => ({
      deviceClass,
      name,
      pool,
    })),
  };
}

/** What each user may do. `profile rbd` is Ceph's own for block devices. */
export function capabilities(cloud: Cloud): Record<"cinder" | "glance", Record<string, string>> {
  const { pools, tiers } = clusterOf(cloud);
  const writes = (pool: string): string => `profile rbd pool=${pool}`;
  // Nova writes the snapshots of servers to the pool of images.
  const written = [pools.volumes, pools.vms, pools.images, ...tiers.map(({ pool }) => pool)];
  return {
    cinder: {
      mon: "profile rbd",
      mgr: "profile rbd",
      osd: written.map(writes).join(", "),
    },
    glance: { mon: "profile rbd", mgr: writes(pools.images), osd: writes(pools.images) },
  };
}

/** Who has the servers' own disks. */
export function ownerOfDisks(cloud: Cloud): "cinder" | "nova" {
  return cloud.ceph.external?.users.nova ? "nova" : "cinder";
}

/** The options of `rbd` for a pool. Default: those of volumes. */
export function rbdOptions(cloud: Cloud, pool?: string): string[] {
  const { conf, pools, users } = clusterOf(cloud);
  const user = users[pool === pools.vms ? ownerOfDisks(cloud) : "cinder"]!;
  return [...(cloud.ceph.external ? ["--conf", conf] : []), "--id", user];
}
