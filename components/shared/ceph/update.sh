# shellcheck shell=bash
# ceph, update: monitor, manager and OSDs, in the order of Ceph's manual. During a reboot, Ceph must not begin to copy the host's data.

flag() { [[ $(param reboot) == false || $(param state) != active ]] || timeout 60 ceph osd "$1" noout "$STEP_HOST"; }

others_up() {
  [[ $(param alone) == true ]] || timeout 30 ceph osd tree down in --format json | jq -e --arg host "$STEP_HOST" 'all(.nodes[]; .type != "host" or .name == $host)'
}

before_update() {
  if [[ $(param resumes) == true ]]; then
    # This run may be what brings the host's own OSDs back.
    wait_for "$START_SECONDS" "all OSDs of the other hosts up" others_up
  else
    wait_for "$START_SECONDS" "all copies of Ceph's data" copies_complete
  fi
  flag set-group
}

after_update() {
  local daemon
  for daemon in mon mgr osd; do
    systemctl reset-failed "ceph-$daemon@*.service"
    systemctl restart "ceph-$daemon.target"
    [[ $(param resumes) == true ]] || verified "$START_SECONDS"
  done
}

finish_update() { flag unset-group; }
