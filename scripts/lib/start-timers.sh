# shellcheck shell=bash
# start, of any service with jobs: their timers run. Each run reads the newest files.

mapfile -t timers < <(param timers)
checking || reload_units "${timers[@]}" "${timers[@]/%.timer/.service}"
units_up "${timers[*]}"
