import type { Unfinished } from "../../core/service";

const OLD = "deleted = 'False' AND COALESCE(updated_at, created_at) < @before";
/** CephFS does both within seconds. A copy of a snapshot has another state. */
const LOST = `${OLD} AND status IN ('creating', 'deleting')`;

export const unfinished: Unfinished = {
  list: `SELECT 'share', share_id, status FROM manila.share_instances WHERE ${OLD} AND status LIKE '%ing%' AND status NOT RLIKE 'error|awaiting';`,
  end: `SELECT share_id FROM manila.share_instances WHERE ${LOST};
UPDATE manila.share_instances SET status = IF(status = 'deleting', 'error_deleting', 'error') WHERE ${LOST};`,
};
