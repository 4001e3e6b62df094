SELECT instance_uuid FROM nova_api.build_requests WHERE created_at < @before
UNION SELECT uuid FROM nova.instances WHERE deleted = 0 AND COALESCE(updated_at, created_at) < @before AND vm_state = 'building' AND IF(host IS NULL,
  NOT EXISTS (SELECT 1 FROM nova.instances WHERE deleted = 0 AND vm_state = 'building' AND host IS NOT NULL GROUP BY host HAVING COUNT(*) >= 10),
  host IN (SELECT host FROM nova.services WHERE deleted = 0 AND topic = 'compute' AND last_seen_up < @before));
