# shellcheck shell=bash
# cinder-backends, start: Pacemaker may run the volume service on this controller, with its newest configuration.

target=$(param target)
units_up "$target"
helpers_run >/dev/null || change "started the units of $target" start_units "$target"

if [[ -n $(param backends) ]]; then
  unit=$(param unit)
  mapfile -t files < <(param files)
  attribute() { crm_attribute --type nodes --node "$STEP_HOST" --name "$(param attribute)" --quiet "$@"; }
  is_stopped() { [[ $(systemctl show --property ActiveState --value "$unit") == @(inactive|failed) ]]; }
  # Pacemaker would take a restart by systemctl for a failure.
  hand_over() {
    attribute --delete
    wait_for 300 "$unit stopped by Pacemaker" is_stopped
    systemctl daemon-reload
    attribute --update true
  }
  in_turn() { with_restart_lock hand_over; }
  reloaded "$unit" in_turn "${files[@]}"
  attribute --query &>/dev/null || change "allowed in Pacemaker" attribute --update true
fi

verified "$START_SECONDS"
