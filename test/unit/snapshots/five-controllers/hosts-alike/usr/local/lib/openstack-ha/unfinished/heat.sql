CREATE TEMPORARY TABLE heat.lost ENGINE = MEMORY SELECT id FROM heat.stack WHERE deleted_at IS NULL AND status = 'IN_PROGRESS' AND COALESCE(updated_at, created_at) < @before
  AND id NOT IN (SELECT stack_id FROM heat.event WHERE created_at >= @before)
  AND id NOT IN (SELECT stack_id FROM heat.resource WHERE engine_id IN (SELECT engine_id FROM heat.service WHERE deleted_at IS NULL AND COALESCE(updated_at, created_at) >= @before))
  AND id NOT IN (SELECT stack_id FROM heat.stack_lock WHERE engine_id IN (SELECT engine_id FROM heat.service WHERE deleted_at IS NULL AND COALESCE(updated_at, created_at) >= @before));
START TRANSACTION;
UPDATE heat.resource SET status = 'FAILED', status_reason = 'The request was lost when a host of the cloud failed. Update or delete the stack.', engine_id = NULL WHERE status = 'IN_PROGRESS' AND stack_id IN (SELECT id FROM heat.lost);
UPDATE heat.stack SET status = 'FAILED', status_reason = 'The request was lost when a host of the cloud failed. Update or delete the stack.' WHERE status = 'IN_PROGRESS' AND id IN (SELECT id FROM heat.lost);
COMMIT;
SELECT id FROM heat.lost;
