#!/bin/bash
# Leave no more of OVN's events to the workers of a fenced controller. Neutron would wait two minutes for them. Their rows only become old,
# so a worker that does run is in the hash ring again with its next heartbeat.
#
#   fenced.sh HOST
set -eu

# Galera may still be waiting for that controller, and of the others' equal updates it commits one.
for _ in {1..30}; do
  if said=$(mariadb --skip-ssl neutron 2>&1 <<<"UPDATE ovn_hash_ring SET updated_at = UTC_TIMESTAMP() - INTERVAL 1 HOUR
      WHERE SUBSTRING_INDEX(hostname, '.', 1) = '$1'"); then
    exit
  fi
  sleep 1
done
echo "expected the database to take $1 out of Neutron's hash ring, got: $said" >&2
exit 1
