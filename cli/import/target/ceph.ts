import { isUnreached, needHostFiles, onHost, sshConfig } from "../../../components/access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../../../components/config";
import { BACKEND, cephBackends } from "../../../components/config/backends";
import { clusterOf } from "../../../components/shared/ceph-client/cluster";
import { type Copied, copyAll, copyChanges, type Progress } from "../../operations/blocks/copy";
import { BlockHost, type OpenDisk, serve } from "../../operations/blocks/host";
import { openQemuDisk } from "../../operations/blocks/qemu";
import { sshTo } from "../../operations/blocks/ssh";
import { blockNode, fileName, type LocalDisk } from "../disk";

/** Reaches a volume's image in Ceph, through SSH to a compute host. */

export interface Ceph {
  /** By Cinder's backend. */
  readonly pools: Readonly<Record<string, string>>;
  /** Whether Cinder has other backends too. */
  readonly hasOthers: boolean;
  readonly conf: string;
  readonly user: string;
  readonly sshConfig: string;
  readonly host: Pick<HostConfig, "name" | "ssh">;
}

export const OTHERWISE = ", or add --through-glance";

/** Through the first compute host that answers. */
export async function cephOf(cloud: Cloud): Promise<Ceph | undefined> {
  if (cephBackends(cloud).length === 0) return undefined;
  needHostFiles(cloud.stack);
  const { conf, pools, tiers, users } = clusterOf(cloud);
  for (const host of presentHosts(hostsWith(cloud, "compute"))) {
    try {
      await onHost(cloud.stack, host, "true", { limitSeconds: 60 });
    } catch (error) {
      if (isUnreached(error)) continue;
      throw error;
    }
    return {
      pools: {
        [BACKEND]: pools.volumes,
        ...Object.fromEntries(tiers.map(({ name, pool }) => [name, pool])),
      },
      hasOthers: cloud.volumeBackends.length > 0,
      conf,
      user: users.cinder,
      sshConfig: sshConfig(cloud.stack),
      host,
    };
  }
  throw new Error(`no compute host answers to SSH. Fix: see ./cloud status${OTHERWISE}`);
}

export async function openImage(
  { conf, host: { name, ssh }, sshConfig, user }: Ceph,
  pool: string,
  image: string,
): Promise<OpenDisk> {
  const sudo = ssh.user === "root" ? [] : ["sudo", "-n"];
  const host = await BlockHost.connect(name, sshTo({ host: name, sshConfig }, ...sudo, ...serve()));
  try {
    return { ...(await host.image({ conf, user, pool, image })), close: () => host.close() };
  } catch (error) {
    await Promise.allSettled([host.close()]);
    throw error;
  }
}

/** @param part With "overlay", the image has the disk already, as it was before its conversion. */
export async function copyToCeph(
  disk: LocalDisk,
  open: () => Promise<OpenDisk>,
  part: "all" | "overlay",
  progress?: Progress,
): Promise<Copied> {
  const from = await openQemuDisk(fileName(blockNode(disk)));
  let to: OpenDisk | undefined;
  try {
    to = await open();
    return await (part === "all"
      ? copyAll(from, to, progress)
      : copyChanges(from, to, await from.overlaid(), progress));
  } finally {
    // The copy is flushed, or its error is the one to report.
    await Promise.allSettled([from.close(), to?.close()]);
  }
}
