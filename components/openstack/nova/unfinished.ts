import type { Unfinished } from "../../core/service";

const REQUESTS = "FROM nova_api.build_requests WHERE created_at < @before";
const SERVERS =
  "FROM nova.instances WHERE deleted = 0 AND COALESCE(updated_at, created_at) < @before";

/** Nova's max_concurrent_builds. Further servers wait at such a host, and the database doesn't show at which. */
const QUEUE = 10;

/** Placement's and Nova's columns differ in collation. With this, a join works and can use its index. */
const id = (column: string): string => `CONVERT(${column} USING ascii)`;

/**
 * Servers that have come to rest after a move, and hold room that they don't use. Nova itself frees the source of an evacuation.
 * A server in ERROR may run on either host. So may one whose live migration is still "running", until live_copies.py has ended that.
 */
const ALLOCATIONS = `SELECT DISTINCT server.uuid FROM nova.migrations move JOIN nova.instances server ON server.uuid = move.instance_uuid
WHERE COALESCE(server.deleted_at, server.updated_at) < @before
  AND (server.deleted != 0 OR server.task_state IS NULL AND server.vm_state NOT IN ('error', 'resized') AND NOT EXISTS (
    SELECT 1 FROM nova.migrations WHERE instance_uuid = server.uuid
      AND (COALESCE(updated_at, created_at) >= @before OR status = 'running' AND source_compute = server.host)))
  AND (EXISTS (SELECT 1 FROM placement.allocations WHERE consumer_id = ${id("move.uuid")})
    OR EXISTS (SELECT 1 FROM placement.allocations held
      JOIN placement.resource_providers provider ON provider.id = held.resource_provider_id
      JOIN nova.compute_nodes node ON node.uuid = ${id("provider.uuid")} AND node.deleted = 0
      WHERE held.consumer_id = ${id("server.uuid")} GROUP BY held.consumer_id
      HAVING MAX(node.host = server.host) AND MAX(node.host != server.host AND NOT EXISTS (
        SELECT 1 FROM nova.migrations WHERE instance_uuid = server.uuid AND source_compute = node.host AND status = 'done'))));`;

export const unfinished: Unfinished = {
  list: `SELECT 'server', instance_uuid, 'scheduling' ${REQUESTS};
SELECT 'server', uuid, COALESCE(task_state, vm_state) ${SERVERS} AND (vm_state = 'building' OR task_state IS NOT NULL);`,
  end: `SELECT instance_uuid ${REQUESTS}
UNION SELECT uuid ${SERVERS} AND vm_state = 'building' AND IF(host IS NULL,
  NOT EXISTS (SELECT 1 FROM nova.instances WHERE deleted = 0 AND vm_state = 'building' AND host IS NOT NULL GROUP BY host HAVING COUNT(*) >= ${QUEUE}),
  host IN (SELECT host FROM nova.services WHERE deleted = 0 AND topic = 'compute' AND last_seen_up < @before));`,
  program: "nova/fail_builds.py",
  more: { migrations: { end: ALLOCATIONS, program: "nova/free_allocations.py" } },
};
