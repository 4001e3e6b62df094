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
after_update() { systemctl try-restart "${updated[@]}" || wait_for "$START_SECONDS" "$STEP_SERVICE restarted" verify; }

# When the service is healthy again.
finish_update() { ((${#apis[@]} == 0)) || undrain_units "${apis[@]}"; }
