import { type Cloud, hostsWith } from "../../config";
import { BACKEND } from "../../config/backends";
import { scriptFile } from "../../core/document";
import type { ServiceFiles } from "../../core/service";
import { offersTls } from "../../core/tls-stages";
import { disksByHost } from "../../openstack/nova-compute/disks";
import { keystoneUrl, loginOf } from "../../openstack/oslo";
import { TRUST_CONTROLLERS } from "../../security/identities";
import { clusterOf, ownerOfDisks } from "../../shared/ceph-client/cluster";
import { secret } from "../../util/render";

/** What the jobs have in common that work on users' disks in Ceph. */

export const DISK_PACKAGES = ["cryptsetup-bin", "python3-keystoneauth1", "python3-rbd"];

/** A Python program in a folder of its own, with the modules of this one. @param scripts The program is first. */
export function diskProgram(folder: string, scripts: readonly string[]): ServiceFiles {
  const shared = ["apis", "cluster", "luks", "pieces"].map((name) => `disks/${name}.py`);
  return Object.fromEntries(
    [...scripts, ...shared].map((script, i) => [
      `${folder}/${script.split("/").at(-1)!}`,
      { content: scriptFile(script), ...(i === 0 && { mode: "0755" }) },
    ]),
  );
}

/** For apis.py and cluster.py. */
export function diskAccess(cloud: Cloud): Record<string, unknown> {
  const { conf, pools, tiers, users } = clusterOf(cloud);
  const backends = {
    [BACKEND]: pools.volumes,
    ...Object.fromEntries(tiers.map(({ name, pool }) => [name, pool])),
  };
  const hosts = hostsWith(cloud, "compute").map(({ addresses, name }) => {
    const [, pool = null] = /^rbd:(.*)/.exec(disksByHost(cloud)[name]!) ?? [];
    return [name, { address: addresses.management, pool }] as const;
  });
  const login = (owner: "cinder" | "nova") => ({
    user: users[owner],
    key: secret(`ceph-${owner}`),
  });
  const logins = Object.fromEntries([
    ...hosts.flatMap(([, { pool }]) => (pool ? [[pool, login(ownerOfDisks(cloud))] as const] : [])),
    ...Object.values(backends).map((pool) => [pool, login("cinder")] as const),
  ]);
  return {
    authority: offersTls(cloud) ? TRUST_CONTROLLERS : null,
    backends,
    ceph: { conf, logins, volumes: pools.volumes },
    hosts: Object.fromEntries(hosts),
    login: {
      auth_url: keystoneUrl(cloud, "internal"),
      ...loginOf(cloud, "nova"),
      project_domain_name: "Default",
      project_name: "service",
      user_domain_name: "Default",
    },
    region: cloud.region,
    time_factor: cloud.timeFactor,
    vip: cloud.vips.internal,
  };
}
