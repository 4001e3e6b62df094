import type { Repository, Snapshot } from "../access/repository";
import { isLost, onHost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../config";
import { CONTROL_PLANE } from "../operations/backup/repository";
import { losesAllMonitors } from "../operations/restore/restore";
import { storingHosts } from "../shared/ceph-client/ceph-client";
import { skipped } from "./skip";

/** @throws Error if the backup is damaged, or has the schemas of another release than the new controllers would run. */
export async function checkBackup(
  cloud: Cloud,
  repository: Repository,
  { id, release = cloud.release }: Snapshot,
): Promise<void> {
  if (release !== cloud.release && !skipped().includes("backup-release"))
    throw new Error(
      `the backup ${id.slice(0, 8)}: expected OpenStack ${cloud.release}, as in the stack file, got ${release}. Fix: choose another from ./cloud backup --list, or see "A backup of another release" in docs/backup.md`,
    );
  await repository.read(id, CONTROL_PLANE);
}

/** Reasons not to reinstall these controllers from a backup. */
export async function restoreObjections(
  cloud: Cloud,
  controllers: readonly HostConfig[],
): Promise<string[]> {
  const absent = hostsWith(cloud, "controller").filter(({ state }) => state === "absent");
  // Their OSDs may have newer maps than those that the new monitors get from the controllers' OSDs.
  const others = presentHosts(storingHosts(cloud.hosts)).filter(
    ({ roles }) => losesAllMonitors(cloud) && !roles.includes("controller"),
  );
  const alive = await Promise.all(controllers.map((host) => hasDatabases(cloud, host)));
  return [
    ...absent.map(
      ({ name }) =>
        `${name} is absent, and a restore needs all controllers. Fix: ./cloud host activate ${name}`,
    ),
    ...others.map(
      ({ name }) =>
        `the OSDs of ${name} can't join monitors that are rebuilt without them. Fix: switch it off, and set state: absent`,
    ),
    ...controllers
      .filter((_, i) => alive[i])
      .map(
        ({ name }) =>
          `${name} still has the cloud's databases, which are newer than any backup. Fix: if they may be lost, ${cloud.backend === "inventory" ? "reinstall the host" : "switch all controllers off"} first`,
      ),
  ];
}

async function hasDatabases(cloud: Cloud, host: HostConfig): Promise<boolean> {
  try {
    return (
      (await onHost(cloud.stack, host, "ls /var/lib/mysql/grastate.dat", {
        good: [0, 2],
        limitSeconds: 40,
      })) !== ""
    );
  } catch (error) {
    if (isLost(cloud, error)) return false;
    throw error;
  }
}
