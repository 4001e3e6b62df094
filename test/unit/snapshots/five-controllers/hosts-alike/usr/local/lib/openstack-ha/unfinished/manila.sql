SELECT share_id FROM manila.share_instances WHERE deleted = 'False' AND COALESCE(updated_at, created_at) < @before AND status IN ('creating', 'deleting');
UPDATE manila.share_instances SET status = IF(status = 'deleting', 'error_deleting', 'error') WHERE deleted = 'False' AND COALESCE(updated_at, created_at) < @before AND status IN ('creating', 'deleting');
