import type { Unfinished } from "../../core/service";

const PENDING =
  "provisioning_status LIKE 'PENDING%' AND COALESCE(updated_at, created_at) < @before";

/** The API's own process makes a change in OVN, within seconds. A load balancer that stays pending can't even be deleted. */
export const unfinished: Unfinished = {
  list: `SELECT 'load balancer', id, provisioning_status FROM octavia.load_balancer WHERE ${PENDING};`,
  end: `SELECT id FROM octavia.load_balancer WHERE ${PENDING};
${["health_monitor", "member", "pool", "listener"].map((table) => `UPDATE octavia.${table} SET provisioning_status = 'ERROR' WHERE ${PENDING};`).join("\n")}
-- One that had worked still does, and in ERROR it would refuse all changes.
UPDATE octavia.load_balancer SET provisioning_status = IF(provisioning_status = 'PENDING_UPDATE', 'ACTIVE', 'ERROR') WHERE ${PENDING};`,
};
