import type { Unfinished } from "../../core/service";

const OLD = "deleted = 0 AND COALESCE(updated_at, created_at) < @before";

/** Cinder records which daemon works on what. */
const ABANDONED = `${OLD} AND status IN ('creating', 'downloading', 'deleting') AND id NOT IN (
  SELECT resource_id FROM cinder.workers JOIN cinder.services ON services.id = service_id
  WHERE services.updated_at >= @before AND topic = 'cinder-volume')`;

/** Cinder's own cleanup needs a daemon's record, and would repeat a deletion. */
const end = (table: string, only: string): string => `START TRANSACTION;
SELECT id FROM cinder.${table} WHERE ${only} AND ${ABANDONED};
UPDATE cinder.${table} SET status = IF(status = 'deleting', 'error_deleting', 'error'), updated_at = UTC_TIMESTAMP()
  WHERE ${only} AND ${ABANDONED};
COMMIT;`;

/** cinder-backup fills a volume that is created from a backup, and Cinder keeps no record of that work. */
const NOT_RESTORING = `NOT EXISTS (SELECT 1 FROM cinder.backups WHERE restore_volume_id = volumes.id AND backups.status = 'restoring')`;

/** A compute host that resumes a deletion after a crash has no user's token, and its own account may not touch tenants' volumes. */
const LEFT_ATTACHED = `SELECT CONCAT('attachment ', attached.id) FROM cinder.volume_attachment attached
  JOIN nova.instances servers ON servers.uuid = attached.instance_uuid
  WHERE attached.deleted = 0 AND servers.deleted != 0 AND servers.deleted_at < @before;`;

export const unfinished: Unfinished = {
  list: ["volume", "snapshot", "backup"]
    .map(
      (kind) =>
        `SELECT '${kind}', id, status FROM cinder.${kind}s WHERE ${OLD} AND status LIKE '%ing%' AND status NOT RLIKE '^(error|awaiting)';`,
    )
    .join("\n"),
  // There are no such records for groups, migrations, and the snapshots that are deleted with their volume.
  end: [
    end(
      "volumes",
      `group_id IS NULL AND COALESCE(migration_status, 'success') IN ('success', 'error') AND ${NOT_RESTORING}`,
    ),
    end("snapshots", "group_snapshot_id IS NULL AND status = 'creating'"),
    LEFT_ATTACHED,
  ].join("\n"),
  program: "cinder/detach.py",
};
