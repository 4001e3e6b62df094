import type { Unfinished } from "../../core/service";

const REQUESTS = "FROM nova_api.build_requests WHERE created_at < @before";
const SERVERS =
  "FROM nova.instances WHERE deleted = 0 AND COALESCE(updated_at, created_at) < @before";

/** Nova's max_concurrent_builds. Further servers wait at such a host, and the database doesn't show at which. */
const QUEUE = 10;

export const unfinished: Unfinished = {
  list: `SELECT 'server', instance_uuid, 'scheduling' ${REQUESTS};
SELECT 'server', uuid, COALESCE(task_state, vm_state) ${SERVERS} AND (vm_state = 'building' OR task_state IS NOT NULL);`,
  end: `SELECT instance_uuid ${REQUESTS}
UNION SELECT uuid ${SERVERS} AND vm_state = 'building' AND IF(host IS NULL,
  NOT EXISTS (SELECT 1 FROM nova.instances WHERE deleted = 0 AND vm_state = 'building' AND host IS NOT NULL GROUP BY host HAVING COUNT(*) >= ${QUEUE}),
  host IN (SELECT host FROM nova.services WHERE deleted = 0 AND topic = 'compute' AND last_seen_up < @before));`,
  program: "nova/fail_builds.py",
};
