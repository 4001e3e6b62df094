# shellcheck shell=bash
# amphora, verify: its units run, OVN has connected this controller's port, and the health manager listens.

verify() {
  local units nic
  mapfile -t units < <(param units)
  units_active "${units[@]}" || return 1
  nic=$(param interface)
  if [[ -z $(ip -4 -oneline address show up dev "$nic" 2>/dev/null) ]]; then
    echo "expected an address on $nic, got none. Fix: systemctl restart ${units[0]}"
    return 1
  elif [[ $(ovs-vsctl --timeout 10 --if-exists get Interface "$nic" external_ids:ovn-installed) != '"true"' ]]; then
    echo "OVN has not connected $nic to the amphorae's network"
    return 1
  elif [[ -z $(ss --no-header --udp --listening --numeric 'sport = :5555') ]]; then
    echo "Octavia's health manager does not listen for heartbeats"
    return 1
  fi
}
