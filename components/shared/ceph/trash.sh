# shellcheck shell=bash
# ceph: a deleted image or volume waits in its pool's trash while it has clones. Only a schedule of the manager removes it from there.

schedule() { timeout 30 rbd trash purge schedule "$@" </dev/null; }

# purge_trash POOL: a schedule that an operator has chosen stays.
purge_trash() {
  # Without --recursive, an empty list is an error.
  wait_for 180 "an answer of Ceph's manager" schedule list --recursive --pool "$1"
  [[ -n $(schedule list --pool "$1") ]] || change "schedule for the trash of $1" schedule add --pool "$1" 10m
}
