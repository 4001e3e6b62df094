# shellcheck shell=bash
# verify, of a service that has only jobs: their timers run. A run that failed is a notice of base.

verify() {
  local timers
  mapfile -t timers < <(param timers)
  if [[ -e $STEP_STATE/started/${timers[0]} ]]; then units_active "${timers[@]}"; else echo "comes with the next up"; fi
}
