# shellcheck shell=bash
# ceph: a deleted image or volume waits in its pool's trash while it has clones. Only a schedule of the manager removes it from there.

schedule() { timeout 30 rbd trash purge schedule "$@" </dev/null; }

# purge_trash POOL: a schedule that an operator has chosen stays. What is in the trash before the first schedule may be there to be
# kept, so such a pool gets none, and notices.sh names it.
purge_trash() {
  local entries
  # Without --recursive, an empty list is an error.
  wait_for 180 "an answer of Ceph's manager" schedule list --recursive --pool "$1"
  [[ -z $(schedule list --pool "$1") ]] || return 0
  entries=$(timeout 120 rbd trash ls --pool "$1" </dev/null) ||
    fail "expected Ceph to list the trash of $1, got an error from rbd. Fix: see \`ceph health detail\`"
  [[ -n $entries ]] || change "schedule for the trash of $1" schedule add --pool "$1" 10m
}
