# shellcheck shell=bash
# nova-compute, drain: a controller has moved this host's servers away (nova/move_servers.py), so its services stop.

mapfile -t units < <(param units)

# A server that was started meanwhile would lose its network here, or run a second time on another host, on the same disk.
none_runs() {
  local alive
  alive=$(running_servers) || fail "expected libvirt to list the servers that run on $STEP_HOST, got an error. Fix: see the log"
  [[ -z $alive ]] || {
    systemctl enable --quiet --now nova-compute.service
    fail "expected no running server on $STEP_HOST, got ${alive//$'\n'/ }. Fix: migrate or stop them, then run \`./cloud up\` again"
  }
}

stop_units() {
  systemctl disable --quiet --now "$@" || fail "expected $* to stop, got: $(unit_problem "$1")"
}

# units_stopped UNIT...: now, and at the next boot.
units_stopped() {
  local unit running=()
  for unit in "$@"; do
    if systemctl is-active --quiet "$unit" || systemctl is-enabled --quiet "$unit" 2>/dev/null; then running+=("$unit"); fi
  done
  ((${#running[@]} == 0)) || change "stopped ${running[*]}" stop_units "${running[@]}"
  # nova-compute ends by a signal if its shutdown takes too long. The host would then count as unhealthy.
  for unit in "$@"; do
    ! systemctl is-failed --quiet "$unit" || change "reset $unit" systemctl reset-failed "$unit"
  done
}

units_stopped nova-compute.service
checking || none_runs
# OVN's controller then removes this host from the southbound database.
units_stopped "${units[@]}"
verified 60
