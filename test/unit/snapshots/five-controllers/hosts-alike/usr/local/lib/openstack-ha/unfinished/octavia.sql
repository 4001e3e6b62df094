SELECT id FROM octavia.load_balancer WHERE provisioning_status LIKE 'PENDING%' AND COALESCE(updated_at, created_at) < @before;
UPDATE octavia.health_monitor SET provisioning_status = 'ERROR' WHERE provisioning_status LIKE 'PENDING%' AND COALESCE(updated_at, created_at) < @before;
UPDATE octavia.member SET provisioning_status = 'ERROR' WHERE provisioning_status LIKE 'PENDING%' AND COALESCE(updated_at, created_at) < @before;
UPDATE octavia.pool SET provisioning_status = 'ERROR' WHERE provisioning_status LIKE 'PENDING%' AND COALESCE(updated_at, created_at) < @before;
UPDATE octavia.listener SET provisioning_status = 'ERROR' WHERE provisioning_status LIKE 'PENDING%' AND COALESCE(updated_at, created_at) < @before;
-- One that had worked still does, and in ERROR it would refuse all changes.
UPDATE octavia.load_balancer SET provisioning_status = IF(provisioning_status = 'PENDING_UPDATE', 'ACTIVE', 'ERROR') WHERE provisioning_status LIKE 'PENDING%' AND COALESCE(updated_at, created_at) < @before;
