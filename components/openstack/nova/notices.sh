# shellcheck shell=bash
# nova, notices: disabled hosts, and how much room the others have.

has_vip || exit 0
sql "SELECT CONCAT(host, ' is disabled in Nova (', COALESCE(disabled_reason, 'no reason'), '). Fix: openstack compute service set --enable ', host, ' nova-compute')
  FROM nova.services WHERE deleted = 0 AND topic = 'compute' AND disabled AND NOT disabled_reason <=> 'drained by openstack-ha' ORDER BY host" |
  for_each attention disabled

sql "SELECT COALESCE(SUM((SELECT SUM(used) FROM allocations WHERE resource_provider_id = offer.resource_provider_id AND resource_class_id = offer.resource_class_id)), 0),
    CAST(SUM((total - reserved) * allocation_ratio) AS INTEGER), ELT(FIELD(class.name, 'MEMORY_MB', 'VCPU', 'PCPU'), 'memory', 'processors', 'dedicated processors') AS what
  FROM inventories offer JOIN resource_classes class ON class.id = resource_class_id JOIN resource_providers provider ON provider.id = resource_provider_id
  WHERE BINARY provider.uuid IN (SELECT node.uuid FROM nova.compute_nodes node JOIN nova.services service USING (host)
    WHERE node.deleted = 0 AND service.deleted = 0 AND topic = 'compute' AND NOT disabled)
  GROUP BY what HAVING what IS NOT NULL" --database=placement |
  while read -r used all what; do capacity "$what for servers" "$used" "$all" "add compute hosts"; done

sql "SELECT vm_state, SUM(counts) FROM (SELECT vm_state, 1 AS counts FROM nova.instances WHERE deleted = 0 UNION ALL SELECT 'active', 0) AS servers GROUP BY vm_state" |
  while read -r state count; do metric "servers{state=\"$state\"}" "$count"; done
