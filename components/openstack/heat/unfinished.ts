import type { Unfinished } from "../../core/service";

const SILENT = `deleted_at IS NULL AND status = 'IN_PROGRESS' AND COALESCE(updated_at, created_at) < @before
  AND id NOT IN (SELECT stack_id FROM heat.event WHERE created_at >= @before)`;
const ENGINES =
  "SELECT engine_id FROM heat.service WHERE deleted_at IS NULL AND COALESCE(updated_at, created_at) >= @before";
const FAILED =
  "status = 'FAILED', status_reason = 'The request was lost when a host of the cloud failed. Update or delete the stack.'";
const LOST = "SELECT id FROM heat.lost";

/** Heat's engines do this only for stacks of its former architecture. A stack fails by itself when a nested one does. */
export const unfinished: Unfinished = {
  list: `SELECT 'stack', id, CONCAT(action, '_', status) FROM heat.stack WHERE ${SILENT};`,
  end: `CREATE TEMPORARY TABLE heat.lost ENGINE = MEMORY SELECT id FROM heat.stack WHERE ${SILENT}
  AND id NOT IN (SELECT stack_id FROM heat.resource WHERE engine_id IN (${ENGINES}))
  AND id NOT IN (SELECT stack_id FROM heat.stack_lock WHERE engine_id IN (${ENGINES}));
START TRANSACTION;
UPDATE heat.resource SET ${FAILED}, engine_id = NULL WHERE status = 'IN_PROGRESS' AND stack_id IN (${LOST});
UPDATE heat.stack SET ${FAILED} WHERE status = 'IN_PROGRESS' AND id IN (${LOST});
COMMIT;
${LOST};`,
};
