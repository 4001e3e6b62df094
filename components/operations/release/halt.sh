# shellcheck shell=bash
# release, halt: none of these units runs another release than the planned one. The service's start step follows.

# By the code that its process has loaded: its files are the new ones already.
runs_planned() {
  local maps
  maps=/proc/$(systemctl show --property MainPID --value "$1")/maps
  if [[ -n $(param release) ]]; then
    grep -qsF "$(param environments)/$(param release)-" "$maps"
  else
    grep -qsF /dist-packages/ "$maps" && ! grep -qsF "$(param environments)/" "$maps"
  fi
}

other=()
for unit in $(param units); do
  [[ $(systemctl show --property ActiveState --value "$unit") == @(inactive|failed) ]] || runs_planned "$unit" || other+=("$unit")
done
# A repair of drift would stop them, and not start them again.
checking || ((${#other[@]} == 0)) || change "stopped ${other[*]}" systemctl stop "${other[@]}"
