# shellcheck shell=bash
# nova, notices: disabled hosts, and the number of servers.

has_vip || exit 0
sql "SELECT CONCAT(host, ' is disabled in Nova (', COALESCE(disabled_reason, 'no reason'), '). Fix: openstack compute service set --enable ', host, ' nova-compute')
  FROM nova.services WHERE deleted = 0 AND topic = 'compute' AND disabled AND NOT disabled_reason <=> 'drained by openstack-ha' ORDER BY host" |
  for_each attention disabled

sql "SELECT vm_state, SUM(counts) FROM (SELECT vm_state, 1 AS counts FROM nova.instances WHERE deleted = 0 UNION ALL SELECT 'active', 0) AS servers GROUP BY vm_state" |
  while read -r state count; do metric "servers{state=\"$state\"}" "$count"; done
