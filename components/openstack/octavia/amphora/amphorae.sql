-- The amphorae that exist, with their load balancers. One is live if it is complete, and has sent a heartbeat lately.
WITH amphorae AS (
  SELECT a.id, a.role, a.compute_id, a.created_at, a.cert_expiration,
    b.id AS balancer, b.provisioning_status AS state, IF(b.topology = 'SINGLE', 1, 2) AS needed,
    COALESCE(b.updated_at, b.created_at) < UTC_TIMESTAMP() - INTERVAL 10 MINUTE AS has_rested,
    COALESCE(a.status = 'ALLOCATED' AND (b.topology = 'SINGLE' OR a.vrrp_interface IS NOT NULL)
      AND NOT h.busy AND h.last_update > UTC_TIMESTAMP() - INTERVAL @silence SECOND, 0) AS is_live
  FROM octavia.amphora a
  JOIN octavia.load_balancer b ON b.id = a.load_balancer_id
  LEFT JOIN octavia.amphora_health h ON h.amphora_id = a.id
  WHERE a.status != 'DELETED'
),
-- One in ERROR without a live amphora was never built, or was being deleted. That is for its owner to settle.
working AS (
  SELECT balancer, state, needed, has_rested, COUNT(*) AS present, SUM(is_live) AS live, MIN(created_at) AS oldest
  FROM amphorae GROUP BY balancer, state, needed, has_rested
  HAVING state IN ('ACTIVE', 'PENDING_CREATE', 'PENDING_UPDATE') OR state = 'ERROR' AND live > 0
),
degraded AS (SELECT * FROM working WHERE state IN ('ACTIVE', 'ERROR') AND (live != needed OR present != needed)),
-- A repair that has failed is tried again later.
due AS (SELECT * FROM degraded WHERE state = 'ACTIVE' OR has_rested)
