# shellcheck shell=bash
# ceph, notices: how full it is, and a trash that nothing empties. The fullest OSD counts, because it stops all writes.

# As `ceph daemon` would, without Python. The answer begins with its length.
state=$(printf '{"prefix": "mon_status"}\0' | socat -t 10 - "UNIX-CONNECT:/run/ceph/ceph-mon.$STEP_HOST.asok" 2>/dev/null | tail -c +5 | jq -r .state) || exit 0
[[ $state == leader ]] || exit 0
fullest=$(timeout 20 ceph osd df --format json | jq -r '.nodes | max_by(.utilization) | "\(.kb_used) \(.kb)"')
# The others need room for the copies of a lost host.
capacity "Ceph's fullest OSD" "${fullest% *}" "${fullest#* }" "add disks, or delete volumes" 70

for pool in $(param purged); do
  entries=$(timeout 20 rbd trash ls --pool "$pool" | wc -l)
  ((entries > 0)) || continue
  # It is also an error if no pool has a schedule.
  [[ -n $(timeout 20 rbd trash purge schedule list --pool "$pool" 2>/dev/null) ]] ||
    attention trash "nothing empties Ceph's trash of $pool, which has $entries entries. Fix: see \`rbd trash ls $pool\`, restore what you keep, then run \`rbd trash purge schedule add --pool $pool 10m\`"
done
