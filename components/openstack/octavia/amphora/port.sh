#!/bin/bash
# port.sh INTERFACE FILE: connects this controller to its port in Neutron. FILE has that port's id, MAC address, address and MTU.
set -euo pipefail

read -r id mac address mtu <"$2"
ovs-vsctl --timeout 30 --may-exist add-port br-int "$1" -- set Interface "$1" type=internal mac="\"$mac\"" mtu_request="$mtu" \
  external_ids:iface-id="$id" external_ids:attached-mac="\"$mac\""
sysctl --quiet --ignore "net/ipv6/conf/$1/disable_ipv6=1"
ip address replace "$address" dev "$1"
ip link set "$1" address "$mac" up
