import type { Repository, Snapshot } from "../operations/backup/client";
import { voters } from "../config/rooms";
import { isLost, isUnreached, onHost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../config";
import { CLOSED, restoreOf } from "../config/restore";
import { deployedCloud, type State } from "../core/state";
import { CONTROL_PLANE } from "../operations/backup/repository";
import { OFFERED } from "../operations/restore/restore";
import { otherStorageHosts } from "../shared/ceph/restored";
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

/**
 * Reasons not to reinstall these controllers from a backup.
 * @param tag Under which the repository has to have the maps of other storage hosts.
 */
export async function restoreObjections(
  cloud: Cloud,
  controllers: readonly HostConfig[],
  tag?: string,
): Promise<string[]> {
  const absent = voters(cloud).filter(({ state }) => state === "absent");
  const others = await Promise.all(
    otherStorageHosts(cloud).map((host) => mapsObjection(cloud, host, tag)),
  );
  const alive = await Promise.all(controllers.map((host) => hasDatabases(cloud, host)));
  return [
    ...absent.map(
      ({ name }) =>
        `${name} is absent, and a restore needs all controllers. Fix: ./cloud host activate ${name}`,
    ),
    ...others.flat(),
    ...controllers
      .filter((_, i) => alive[i])
      .map(
        ({ name }) =>
          `${name} still has the cloud's databases, which are newer than any backup. A restore erases its whole system disk. Fix: copy what is only there (docs/backup.md). If the rest may be lost, ${cloud.backend === "inventory" ? "reinstall the host" : "switch all controllers off"} first`,
      ),
  ];
}

export const STAYS_CLOSED =
  "the cloud is closed to users, because its records are those of the backup. Fix: ./cloud restore --repair";

/** Whether a controller that answers waits for the repair of a restore. */
export async function isClosed(cloud: Cloud): Promise<boolean> {
  const answers = presentHosts(hostsWith(cloud, "controller")).map((host) =>
    onHost(cloud.stack, host, `ls ${CLOSED}`, { good: [0, 2], limitSeconds: 40 }).catch(
      (error: unknown) => {
        if (isUnreached(error)) return "";
        throw error;
      },
    ),
  );
  return (await Promise.all(answers)).some(Boolean);
}

/** Without `backup.restore`, or with another controller, nothing would keep users from the old records. */
export function endsRestore(cloud: Cloud, { resources }: State): boolean {
  const { backup, hosts = [] } = deployedCloud(resources) ?? {};
  return !!backup && restoreOf({ backup, hosts }) !== undefined && !restoreOf(cloud);
}

/** Its OSDs may have newer maps than those of the controllers, and the only copies of some data. */
async function mapsObjection(cloud: Cloud, host: HostConfig, tag?: string): Promise<string[]> {
  try {
    const options = { good: [0, 1], limitSeconds: 40 };
    const offered = await onHost(cloud.stack, host, `cat ${OFFERED}`, options);
    return tag === undefined || offered === tag
      ? []
      : [`the new monitors need the maps of ${host.name}'s OSDs. Fix: begin with ./cloud restore`];
  } catch (error) {
    if (!isUnreached(error)) throw error;
    return [
      `${host.name} doesn't answer, and its OSDs may have the only copies of some data. Fix: start it. If it is lost, set state: absent, and keep its disks`,
    ];
  }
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
