# shellcheck shell=bash
# ceph, update: monitor, manager and OSDs, in the order of Ceph's manual. During a reboot, Ceph must not begin to copy the host's data.

flag() { [[ $(param reboot) == false || $(param state) == drained ]] || timeout 60 ceph osd "$1" noout "$STEP_HOST"; }

before_update() {
  wait_for "$START_SECONDS" "all copies of Ceph's data" copies_complete
  flag set-group
}

after_update() {
  local daemon
  for daemon in mon mgr osd; do
    systemctl try-restart "ceph-$daemon@*.service"
    verified "$START_SECONDS"
  done
}

finish_update() { flag unset-group; }
