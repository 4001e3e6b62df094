# shellcheck shell=bash
# verify, of a site's step without a check of its own: its units run.

verify() {
  local units
  mapfile -t units < <(param units)
  units_active "${units[@]}"
}
