import { volumeTypes } from "./backends";
import type { Cloud } from "./cloud";
import { BACKUPS_IN_CEPH } from "./primitives";
import type { Candidate, Report } from "./rules";

/** Where backups of volumes are (docs/services.md), and the rules for that. */

const SERVICE = "cinder-backup";

type Choice = Partial<Pick<Cloud, "services" | "volumeBackups">> & {
  readonly ceph?: Pick<Cloud["ceph"], "external">;
};

/** Undefined if they are in NFS or S3. */
export function backupsInCeph({
  volumeBackups,
}: Choice): Readonly<Record<"pool" | "user", string>> | undefined {
  return (volumeBackups?.nfs ?? volumeBackups?.s3)
    ? undefined
    : (volumeBackups?.ceph ?? BACKUPS_IN_CEPH);
}

/** Whether they have a user of their own in Ceph. */
export function hasBackupUser(choice: Choice): boolean {
  const user = backupsInCeph(choice)?.user;
  return user !== undefined && user !== choice.ceph?.external?.users.cinder;
}

/** Those that the operator has to set. */
export function backupSecrets(choice: Choice): string[] {
  if (!choice.services?.includes(SERVICE)) return [];
  if (choice.volumeBackups?.s3) return ["cinder-backup-bucket"];
  return choice.ceph?.external && hasBackupUser(choice) ? ["ceph-cinder-backup"] : [];
}

export function checkVolumeBackups({ settings }: Candidate, report: Report, warn: Report): void {
  const { ceph, services, volumeBackends, volumeBackups } = settings;
  if (!ceph || !services || !volumeBackends) return;
  const stores = Object.keys(volumeBackups ?? {});
  const inCeph = backupsInCeph(settings);
  const { glance, nova } = ceph.external?.users ?? {};
  if (stores.length > 1)
    report("volumeBackups", `expected one place, got ${stores.join(" and ")}`, "keep one");
  else if (!services.includes(SERVICE)) {
    if (volumeBackups) warn("volumeBackups", "it has no effect", `add ${SERVICE} to services`);
  } else if (volumeTypes({ ceph, volumeBackends }).length === 0)
    report("services", `${SERVICE} has no volumes to back up`, "remove it, or add volumeBackends");
  else if (inCeph && !ceph.enabled)
    report(
      "volumeBackups",
      "the cloud has no Ceph for its backups of volumes",
      "set nfs or s3 in it",
      { unfinished: true },
    );
  else if (volumeBackups?.ceph && !ceph.external)
    report("volumeBackups.ceph", "the cloud's own Ceph has its own pool and user", "remove it");
  else if (inCeph && [glance, nova].includes(inCeph.user))
    report(
      "volumeBackups.ceph.user",
      `${inCeph.user === glance ? "Glance" : "Nova"} has the same user`,
      "create one for backups",
    );
}
