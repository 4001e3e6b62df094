# shellcheck shell=bash
# ovn-chassis, start: Open vSwitch runs with the planned bridges, and OVN's controller is connected.

mapfile -t files < <(param files)
ready() { verify; }
bridge_ready() { has_port "$bridge" "$nic" && ip -4 -oneline address show dev "$bridge" 2>/dev/null | grep -qF " $address "; }

setting() { ovs-vsctl --timeout 10 --if-exists get Open_vSwitch . "$1" 2>/dev/null | tr -d '"'; }

address=$(param bridge_address)
bridge=$(param tunnel_bridge)
nic=$(param tunnel_nic)

units_running ovsdb-server.service /etc/openvswitch/system-id.conf
if [[ -n $address ]]; then
  # Servers send packets with unfinished checksums, which a switch in userspace has to finish. It reads this when it starts.
  [[ $(setting other_config:userspace-tso-enable) == true ]] ||
    change "checksums in userspace" ovs-vsctl --timeout 10 --no-wait set Open_vSwitch . other_config:userspace-tso-enable=true
fi
units_running openvswitch-switch.service /etc/openvswitch/system-id.conf

bridge_up() {
  ovs-vsctl --timeout 20 --may-exist add-br "$1" -- set Bridge "$1" datapath_type="$3" -- \
    --may-exist add-port "$1" "$2" || fail "expected the bridge $1 with the port $2, got an error from ovs-vsctl. Fix: see the log"
  ip link set "$2" up
}

if [[ -n $address ]]; then
  take_address() {
    ovs-vsctl --timeout 20 --may-exist add-br "$bridge" -- set Bridge "$bridge" datapath_type=netdev \
      other_config:hwaddr="\"$(<"/sys/class/net/$nic/address")\"" -- set Interface "$bridge" mtu_request="$(param mtu)"
    ip address flush dev "$nic"
    bridge_up "$bridge" "$nic" netdev
    ip link set "$bridge" up
    networkctl reload
    networkctl reconfigure "$nic" "$bridge"
  }
  reload_networks() { networkctl reload; }
  mapfile -t networks < <(printf '%s\n' "${files[@]}" | grep '^/etc/systemd/network/')
  [[ -e $NET/$nic ]] || change "interface $nic" add_endpoint "$nic" "$(param tunnel_parent)"
  bridge_ready || change "bridge $bridge with $nic and $address" take_address
  reloaded systemd-networkd reload_networks "${networks[@]}"
fi
datapath=system
[[ -z $address ]] || datapath=netdev
# is_marked PORT: whether this step added it. Other ports, and bridges without such a port, are the operator's.
is_marked() { [[ -n $(ovs-vsctl --timeout 10 --if-exists get Port "$1" external_ids:openstack-ha) ]]; }
ports_of() { ovs-vsctl --timeout 10 list-ports "$1" | sed '/^patch-/d'; }
# provider_up BRIDGE PORT
provider_up() {
  local other
  if ! has_port "$1" "$2" && ovs-vsctl --timeout 10 br-exists "$1"; then
    for other in $(ports_of "$1"); do
      is_marked "$other" || [[ $(ovs-vsctl --timeout 10 --if-exists get Interface "$other" type) == internal ]] ||
        fail "the bridge $1 has the port $other, and $2 beside it could make a loop. Fix: ovs-vsctl del-port $other"
    done
    for other in $(ports_of "$1"); do ! is_marked "$other" || ovs-vsctl --timeout 20 del-port "$other"; done
  fi
  # In userspace, the kernel gets the port's packets too.
  [[ $datapath == system ]] || sysctl --quiet --ignore "net/ipv6/conf/$2/disable_ipv6=1"
  bridge_up "$1" "$2" "$datapath"
  ovs-vsctl --timeout 20 set Interface "$2" ofport_request=1 -- set Port "$2" external_ids:openstack-ha=provider
}
# provider_down BRIDGE PORT
provider_down() {
  if [[ $(ports_of "$1") == "$2" ]]; then ovs-vsctl --timeout 20 del-br "$1"; else ovs-vsctl --timeout 20 del-port "$2"; fi
}
for each in $(ovs-vsctl --timeout 10 list-br 2>/dev/null); do
  [[ $each == @(br-ex|brp-*) && $(param providers) != *":$each:"* ]] || continue
  for port in $(ports_of "$each"); do
    ! is_marked "$port" || change "removed $port from $each" provider_down "$each" "$port"
  done
done
for each in $(param providers); do
  IFS=: read -r network provider interface <<<"$each"
  is_plugged "$network" "$interface" || change "veth pair at $interface" plug "$network" "$interface"
  port=$(switch_port "$network" "$interface")
  has_port "$provider" "$port" || [[ $(ip -4 -oneline address show dev "$port" 2>/dev/null) != *" $(param management)/"* ]] ||
    fail "$port has the management address of $STEP_HOST, which Open vSwitch would cut off. Fix: see \"Share a bond\" in docs/networks.md"
  if ! has_port "$provider" "$port" || ! is_marked "$port" || [[ $(ovs-vsctl --timeout 10 get Interface "$port" ofport_request) != 1 ]]; then
    change "bridge $provider with $port" provider_up "$provider" "$port"
  fi
done
guard() { /usr/local/lib/openstack-ha/ovn-chassis/guard.sh "$1" /etc/openstack-ha/host-senders; }
guard diff-flows || change "flows against forged senders" guard replace-flows
checking || reload_units ovs-vswitchd.service

uplink=openstack-ha-uplink.service
mapfile -t uplink_files < <(param uplink_files)
if ((${#uplink_files[@]} == 0)) && systemctl is-enabled --quiet "$uplink" 2>/dev/null; then
  change "stopped $uplink" systemctl disable --quiet --now "$uplink"
fi

mapfile -t certificates < <(param certificates)
((${#certificates[@]} == 0)) || [[ $(ovs-vsctl --timeout 10 get-ssl | sed -n '1,3s/.*: //p') == "$(param certificates)" ]] ||
  change "certificates" ovs-vsctl --timeout 10 set-ssl "${certificates[@]}"

external_ids() {
  local each=$1
  if [[ -n ${each#*=} ]]; then
    ovs-vsctl --timeout 10 set Open_vSwitch . "external_ids:${each%%=*}=\"${each#*=}\""
  else
    ovs-vsctl --timeout 10 remove Open_vSwitch . external_ids "${each%%=*}"
  fi
}
mapfile -t ids < <(param external_ids)
for each in "${ids[@]}"; do
  [[ $(setting "external_ids:${each%%=*}") == "${each#*=}" ]] || change "${each%%=*}" external_ids "$each"
done
# os-vif adds servers' ports over TCP, even on the same host.
[[ $(ovs-vsctl --timeout 10 get-manager) == *ptcp:6640:127.0.0.1* ]] || change "manager on 127.0.0.1" ovs-vsctl --timeout 10 set-manager ptcp:6640:127.0.0.1

units_running "ovn-controller.service ovn-host.service" "${files[@]}"
((${#uplink_files[@]} == 0)) || units_running "$uplink" "${uplink_files[@]}"
verified "$START_SECONDS"
