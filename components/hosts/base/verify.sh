# shellcheck shell=bash
# base, verify: no unit of the cloud has failed and the firewall is loaded; for status also: no disk is nearly full, and a time service that runs has
# set the clock.

verify() {
  local unit foreign=()
  while read -r unit _; do
    if is_own_unit "$unit"; then
      echo "$unit failed: $(unit_problem "$unit")"
      return 1
    fi
    foreign+=("$unit")
  done < <(systemctl list-units --failed --plain --no-legend 2>/dev/null)
  nft list table inet openstack_ha >/dev/null 2>&1 || {
    echo "the firewall is not loaded. Fix: systemctl restart openstack-ha-firewall"
    return 1
  }
  # Nothing that a step has to wait for.
  if checking; then disk_and_clock || return 1; fi
  echo "up $(($(ps -o etimes= -p 1) / 60)) min${foreign[*]:+, warning: ${foreign[*]} failed}"
}

# Others may fail on a healthy host, as smartmontools does behind some RAID controllers. Until `up` has written the list, all count.
is_own_unit() {
  local list pattern
  list=$(param own_units)
  [[ -e $list ]] || return 0
  while read -r pattern; do
    # shellcheck disable=SC2053 # a pattern
    [[ $1 != $pattern ]] || return 0
  done <"$list"
  return 1
}

disk_and_clock() {
  local full type options=()
  for type in devtmpfs efivarfs iso9660 squashfs tmpfs; do options+=("--exclude-type=$type"); done
  full=$(df --local "${options[@]}" --output=pcent,target | awk 'NR > 1 && $1 + 0 >= 90 { print $2 " is " $1 " full" }' | paste -sd ';')
  [[ -z $full ]] || {
    echo "$full"
    return 1
  }
  # In a container, chrony only watches the machine's clock.
  ! grep -qs 'chronyd -x' /etc/systemd/system/chrony.service.d/* || return 0
  # Without a server outside, one controller gives the time to all, and its kernel counts as not synchronized. A notice reports that.
  [[ $(chronyc -c tracking 2>/dev/null) != 7F7F0101,* ]] || return 0
  [[ $(timedatectl show --property NTP --property NTPSynchronized --value 2>/dev/null | paste -sd ' ') != "yes no" ]] || {
    echo "the clock is not synchronized: see timedatectl timesync-status, or chronyc tracking"
    return 1
  }
}
