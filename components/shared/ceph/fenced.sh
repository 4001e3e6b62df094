#!/bin/bash
# The monitors mark no OSD down until they have formed a quorum without the fenced one, and would begin that only after two leases.
# The OSDs need no help: their peers report the refused connections.
#
#   fenced.sh HOST
set -euo pipefail
# shellcheck source=../../../scripts/lib/locks.sh
. /usr/local/lib/openstack-ha/locks.sh

for monitor in /run/ceph/ceph-mon.*.asok; do
  [[ -S $monitor ]] || continue
  status=$(timeout 10 ceph daemon "$monitor" mon_status)
  if jq -e --arg host "$1" '.quorum as $in | any(.monmap.mons[]; .name == $host and (.rank | IN($in[])))' <<<"$status" >/dev/null; then
    # It calls an election.
    timeout 10 ceph daemon "$monitor" quorum enter
  fi
  # A manager that does run becomes a standby.
  timeout 60 ceph mgr fail "$1"
  pool=$(oldest_pool)
  [[ -z $pool ]] || release_locks_of "$1" "ceph:$pool" hosts restart
done
