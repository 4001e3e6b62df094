# shellcheck shell=bash
# stop, of a service that was removed: its units don't run, and don't start at the next boot. Nothing is deleted.

mapfile -t units < <(param units)
units_disabled "${units[@]}"
# Until a reload, `systemctl status` would still call them enabled.
checking || systemctl daemon-reload
for unit in "${units[@]}"; do
  state=$(systemctl is-active "$unit") || true
  # While its host boots, a unit can wait for its start.
  [[ $state == @(inactive|failed) && -z $(systemctl show --property Job --value "$unit") ]] || change "stopped $unit" systemctl stop "$unit"
  # A daemon may end with an error when it is stopped, and a failed unit makes its host unhealthy.
  ! systemctl is-failed --quiet "$unit" || change "reset $unit" systemctl reset-failed "$unit"
done
