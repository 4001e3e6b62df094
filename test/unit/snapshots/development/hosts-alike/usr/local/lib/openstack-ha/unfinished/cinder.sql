START TRANSACTION;
SELECT id FROM cinder.volumes WHERE group_id IS NULL AND COALESCE(migration_status, 'success') IN ('success', 'error') AND NOT EXISTS (SELECT 1 FROM cinder.backups WHERE restore_volume_id = volumes.id AND backups.status = 'restoring') AND deleted = 0 AND COALESCE(updated_at, created_at) < @before AND status IN ('creating', 'downloading', 'deleting') AND id NOT IN (
  SELECT resource_id FROM cinder.workers JOIN cinder.services ON services.id = service_id
  WHERE services.updated_at >= @before AND topic = 'cinder-volume');
UPDATE cinder.volumes SET status = IF(status = 'deleting', 'error_deleting', 'error'), updated_at = UTC_TIMESTAMP()
  WHERE group_id IS NULL AND COALESCE(migration_status, 'success') IN ('success', 'error') AND NOT EXISTS (SELECT 1 FROM cinder.backups WHERE restore_volume_id = volumes.id AND backups.status = 'restoring') AND deleted = 0 AND COALESCE(updated_at, created_at) < @before AND status IN ('creating', 'downloading', 'deleting') AND id NOT IN (
  SELECT resource_id FROM cinder.workers JOIN cinder.services ON services.id = service_id
  WHERE services.updated_at >= @before AND topic = 'cinder-volume');
COMMIT;
START TRANSACTION;
SELECT id FROM cinder.snapshots WHERE group_snapshot_id IS NULL AND status = 'creating' AND deleted = 0 AND COALESCE(updated_at, created_at) < @before AND status IN ('creating', 'downloading', 'deleting') AND id NOT IN (
  SELECT resource_id FROM cinder.workers JOIN cinder.services ON services.id = service_id
  WHERE services.updated_at >= @before AND topic = 'cinder-volume');
UPDATE cinder.snapshots SET status = IF(status = 'deleting', 'error_deleting', 'error'), updated_at = UTC_TIMESTAMP()
  WHERE group_snapshot_id IS NULL AND status = 'creating' AND deleted = 0 AND COALESCE(updated_at, created_at) < @before AND status IN ('creating', 'downloading', 'deleting') AND id NOT IN (
  SELECT resource_id FROM cinder.workers JOIN cinder.services ON services.id = service_id
  WHERE services.updated_at >= @before AND topic = 'cinder-volume');
COMMIT;
SELECT CONCAT('attachment ', attached.id) FROM cinder.volume_attachment attached
  JOIN nova.instances servers ON servers.uuid = attached.instance_uuid
  WHERE attached.deleted = 0 AND servers.deleted != 0 AND servers.deleted_at < @before;
