# shellcheck shell=bash
# updates: how a service restarts, unless its own update.sh says otherwise.

mapfile -t updated < <(param updated)
apis=()
for unit in "${updated[@]}"; do
  [[ $(param alone) == true ]] || ! compgen -G "/etc/*/${unit%.service}-uwsgi.ini" >/dev/null || apis+=("$unit")
done

# Before the packages change. Python loads modules late, so an API gets no requests meanwhile.
before_update() { ((${#apis[@]} == 0)) || drain_units "${apis[@]}"; }

# After that, unless the host reboots.
after_update() {
  local unit due=()
  # Also what an earlier try has left down.
  for unit in "${updated[@]}"; do
    if systemctl is-active --quiet "$unit" || [[ $(systemctl is-enabled "$unit") == enabled ]]; then due+=("$unit"); fi
  done
  ((${#due[@]} == 0)) || systemctl restart "${due[@]}" || wait_for "$START_SECONDS" "$STEP_SERVICE restarted" verify
}

# When the service is healthy again.
finish_update() { ((${#apis[@]} == 0)) || undrain_units "${apis[@]}"; }
