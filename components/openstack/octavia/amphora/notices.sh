# shellcheck shell=bash
# amphora, notices: load balancers that lack a live amphora, certificates that weren't renewed, and what was repaired.

last_day --unit openstack-ha-amphora-repair | sed -n '/^replacing /p' | counted | for_each repaired

has_vip || exit 0
# Octavia renews a certificate 14 days before its end.
sql "$(</usr/local/lib/openstack-ha/amphora/amphorae.sql)
  (SELECT CONCAT('the load balancer ', balancer, ' has ', live, ' of ', needed, ' amphorae at work. Fix: ', IF(live > 0,
      IF(state = 'ERROR', 'its last repair failed, and the next follows ten minutes later. Read ./cloud logs HOST amphora of the controllers',
        'if no new one comes, see that a compute host has room for it, and read ./cloud logs $STEP_HOST amphora'),
      CONCAT('if the network between the hosts works, run openstack loadbalancer failover ', balancer)))
    FROM degraded WHERE live < needed LIMIT 20)
  UNION ALL
  (SELECT CONCAT('the certificate of the amphora ', id, ' ends on ', DATE(cert_expiration), '. Fix: openstack loadbalancer amphora failover ', id)
    FROM amphorae JOIN working USING (balancer) WHERE cert_expiration < UTC_TIMESTAMP() + INTERVAL 12 DAY LIMIT 20)" |
  for_each attention amphorae
