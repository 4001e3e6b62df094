import type { Unfinished } from "../../core/service";

const pending = (age: "<" | ">="): string =>
  `provisioning_status LIKE 'PENDING%' AND COALESCE(updated_at, created_at) ${age} @before`;
const LOST = pending("<");

const through = (table: string, column = "load_balancer_id"): string =>
  `(SELECT ${column} FROM octavia.${table} WHERE ${table}.id = ${table}_id)`;

/** For each part of a load balancer, how to find that one. */
const PARTS = {
  health_monitor: through("pool"),
  member: through("pool"),
  pool: "load_balancer_id",
  l7rule: through("l7policy", through("listener")),
  l7policy: through("listener"),
  listener: "load_balancer_id",
};

/**
 * The API's own process makes a change in OVN, within seconds. Amphorae take minutes, and their worker meanwhile renews `updated_at`.
 * A load balancer that stays pending can't even be deleted.
 */
export const unfinished: Unfinished = {
  list: `SELECT 'load balancer', id, provisioning_status FROM octavia.load_balancer WHERE ${LOST};`,
  end: `SELECT id FROM octavia.load_balancer WHERE ${LOST};
${Object.entries(PARTS)
  .map(
    ([table, owner]) =>
      `UPDATE octavia.${table} SET provisioning_status = 'ERROR' WHERE ${LOST}
  AND ${owner} NOT IN (SELECT id FROM octavia.load_balancer WHERE ${pending(">=")});`,
  )
  .join("\n")}
-- One that had worked still does, and in ERROR it would refuse all changes.
UPDATE octavia.load_balancer SET provisioning_status = IF(provisioning_status = 'PENDING_UPDATE', 'ACTIVE', 'ERROR') WHERE ${LOST};`,
};
