# shellcheck shell=bash
# base, depart: the services of a role that this host gives up don't run, and their files are gone.

mapfile -t first < <(param first)
mapfile -t units < <(param units)
mapfile -t files < <(param files)

stopped() {
  [[ $(systemctl is-active "$1") == @(inactive|failed) ]] || change "stopped $1" systemctl stop "$1"
}

# Before anything stops, so that a reboot in between starts nothing.
units_disabled "${first[@]}" "${units[@]}"
for unit in "${first[@]}" "${units[@]}"; do stopped "$unit"; done
((${#files[@]} == 0)) || change "removed ${#files[@]} files" rm -f -- "${files[@]}"
systemctl daemon-reload

# Debian's nova-compute wants rabbitmq-server, so its next start would start that too. If the role returns, its steps unmask the unit.
is_wanted() {
  local others
  read -ra others <<<"$(systemctl show --property WantedBy --value "$1")"
  ((${#others[@]})) && systemctl is-active --quiet "${others[@]}"
}
for unit in "${first[@]}" "${units[@]}"; do
  ! systemctl is-failed --quiet "$unit" || change "reset $unit" systemctl reset-failed "$unit"
  ! is_wanted "$unit" || [[ $(systemctl is-enabled "$unit") == masked ]] || change "masked $unit" systemctl mask --quiet --now "$unit"
done

# emptied FOLDER: the folder itself may be a file system.
emptied() {
  [[ ! -d $1 || -z $(find -H "$1" -mindepth 1 -print -quit) ]] || change "emptied $1" find -H "$1" -mindepth 1 -delete
}
