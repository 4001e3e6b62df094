# shellcheck shell=bash
# ovn-chassis: the interfaces between Open vSwitch and the host's own network. For the steps, and for uplink.sh.

NET=/sys/class/net

is_linux_bridge() { [[ -d $NET/$1/bridge ]]; }

# switch_port NETWORK INTERFACE: what Open vSwitch takes. A Linux bridge keeps its addresses, so it gets a veth pair.
switch_port() { if is_linux_bridge "$2"; then echo "osp-$1"; else echo "$2"; fi; }

is_up() {
  local flags
  read -r flags 2>/dev/null <"$NET/$1/flags" && ((flags & 1))
}

# is_plugged NETWORK INTERFACE
is_plugged() { ! is_linux_bridge "$2" || { [[ -e $NET/$2/brif/osb-$1 ]] && is_up "osp-$1"; }; }

# plug NETWORK BRIDGE
plug() {
  local mtu end
  mtu=$(<"$NET/$2/mtu")
  # A bridge takes the lowest MAC address of its ports.
  [[ -e $NET/osb-$1 ]] || ip link add "osb-$1" address fe:ff:ff:ff:ff:ff mtu "$mtu" type veth peer name "osp-$1" mtu "$mtu"
  for end in "osb-$1" "osp-$1"; do sysctl --quiet --ignore "net.ipv6.conf.$end.disable_ipv6=1"; done
  ip link set "osb-$1" master "$2" up
  [[ $(cat "$NET/$2/bridge/vlan_filtering" 2>/dev/null) != 1 ]] || bridge vlan add dev "osb-$1" vid 2-4094
  ip link set "osp-$1" up
}

# has_link INTERFACE: a veth pair always has a carrier, and gives one to its bridge. So the bridge's other ports count.
has_link() {
  local carrier port
  if is_linux_bridge "$1"; then
    for port in "$NET/$1"/brif/*; do
      if [[ ${port##*/} != osb-* ]] && has_link "${port##*/}"; then return 0; fi
    done
    return 1
  fi
  read -r carrier 2>/dev/null <"$NET/$1/carrier" && ((carrier))
}

# add_endpoint INTERFACE PARENT: a second interface on the parent's wire, with the same MAC address after each boot.
add_endpoint() { ip link add "$1" link "$2" address "0e:$(cut -d : -f 2- "$NET/$2/address")" up type macvlan mode bridge; }
