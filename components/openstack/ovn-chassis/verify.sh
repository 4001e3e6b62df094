# shellcheck shell=bash
# ovn-chassis, verify: the switch and OVN's controller run, it is connected, and the planned ports are up.

has_port() { [[ $(ovs-vsctl --timeout $((10 * ${TIME_FACTOR:-1})) port-to-br "$2" 2>/dev/null) == "$1" ]]; }

verify() {
  local state address each network bridge nic
  units_active ovsdb-server.service ovs-vswitchd.service || return 1
  for each in $(param providers); do
    IFS=: read -r network bridge nic <<<"$each"
    if ! has_port "$bridge" "$(switch_port "$network" "$nic")" || ! is_plugged "$network" "$nic"; then
      echo "$bridge: expected its port to the $network network with a link, got no port"
      return 1
    elif ! has_link "$nic"; then
      echo "$bridge: expected its port to the $network network with a link, got $nic without one"
      return 1
    fi
  done
  units_active ovn-controller.service || return 1
  state=$(timeout 10 ovn-appctl -t ovn-controller connection-status 2>/dev/null) || true
  [[ $state == connected ]] || {
    echo "OVN's controller on $STEP_HOST is ${state:-not answering}: expected it connected to the southbound database"
    return 1
  }
  address=$(param bridge_address)
  [[ -z $address ]] || ip -4 -oneline address show dev "$(param tunnel_bridge)" 2>/dev/null | grep -qF " $address " || {
    echo "the tunnels' address $address is not on $(param tunnel_bridge)"
    return 1
  }
  [[ $(param gateway) == false ]] || echo gateway
}
