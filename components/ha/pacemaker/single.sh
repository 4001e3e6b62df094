# shellcheck shell=bash
# For the start step of a service that Pacemaker runs on one controller.

ready_attribute() { crm_attribute --type nodes --node "$STEP_HOST" --name "$STEP_SERVICE-ready" --quiet "$@"; }
is_stopped() { [[ $(systemctl show --property ActiveState --value "$STEP_SERVICE.service") == @(inactive|failed) ]]; }

# Pacemaker would take a restart by systemctl for a failure.
hand_over() {
  ready_attribute --delete
  wait_for 300 "$STEP_SERVICE.service stopped by Pacemaker" is_stopped
  systemctl daemon-reload
  ready_attribute --update true
}
in_turn() { with_restart_lock hand_over; }

# allowed_here: Pacemaker may run it on this controller, with the newest of the parameter `files`.
allowed_here() {
  local files
  mapfile -t files < <(param files)
  reloaded "$STEP_SERVICE.service" in_turn "${files[@]}"
  ready_attribute --query &>/dev/null || change "allowed in Pacemaker" ready_attribute --update true
}
