# shellcheck shell=bash
# ceph, notices: how full it is. The fullest OSD counts, because it stops all writes.

# As `ceph daemon` would, without Python. The answer begins with its length.
state=$(printf '{"prefix": "mon_status"}\0' | socat -t 10 - "UNIX-CONNECT:/run/ceph/ceph-mon.$STEP_HOST.asok" 2>/dev/null | tail -c +5 | jq -r .state) || exit 0
[[ $state == leader ]] || exit 0
fullest=$(timeout 20 ceph osd df --format json | jq -r '.nodes | max_by(.utilization) | "\(.kb_used) \(.kb)"')
# The others need room for the copies of a lost host.
capacity "Ceph's fullest OSD" "${fullest% *}" "${fullest#* }" "add disks, or delete volumes" 70
