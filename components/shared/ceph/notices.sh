# shellcheck shell=bash
# ceph, notices: how full it is. The fullest OSD counts, because it stops all writes.

[[ $(timeout 10 ceph daemon "mon.$STEP_HOST" mon_status 2>/dev/null | jq -r .state) == leader ]] || exit 0
fullest=$(timeout 20 ceph osd df --format json | jq -r '.nodes | max_by(.utilization) | "\(.kb_used) \(.kb)"')
# The others need room for the copies of a lost host.
capacity "Ceph's fullest OSD" "${fullest% *}" "${fullest#* }" "add disks, or delete volumes" 70
