#!/bin/bash
# Keep Open vSwitch connected to the physical networks, and give up routers without a link. OVN looks only at the tunnels: a gateway
# whose cable is pulled would keep them.
#
#   uplink.sh stop|unmap|stay ENDPOINT:PARENT|- [NETWORK:BRIDGE:INTERFACE...]
#
# `stop` stops OVN's controller. That is fastest, but cuts off all that the host carries. With `unmap`, the host no longer offers that one
# network, and Neutron moves its routers.
set -u
# shellcheck source=links.sh
. "${0%/*}/links.sh"

reaction=$1 endpoint=$2 told=nothing
shift 2
declare -A misses
# Waiting for a pipe that stays empty needs no new process, as sleep would.
exec {never}<> <(:)

react() {
  case $reaction in
    stop) if [[ -n $lost ]]; then systemctl stop ovn-controller; else systemctl start ovn-controller; fi ;;
    unmap) ovs-vsctl --timeout 10 set Open_vSwitch . "external_ids:ovn-bridge-mappings=\"${mappings#,}\"" ;;
  esac
}

for each; do is_up "${each##*:}" || ip link set "${each##*:}" up; done
while :; do
  [[ $endpoint == - || -e $NET/${endpoint%:*} ]] || add_endpoint "${endpoint%:*}" "${endpoint#*:}"
  mappings='' lost=''
  for each; do
    network=${each%%:*} nic=${each##*:}
    is_plugged "$network" "$nic" || plug "$network" "$nic"
    if has_link "$nic"; then misses[$nic]=0; else misses[$nic]=$((${misses[$nic]:-0} + 1)); fi
    if ((${misses[$nic]} < 2)); then mappings+=,${each%:*}; else lost+=" $nic"; fi
  done
  [[ $lost == "$told" ]] || echo "without a link:${lost:- none}"
  # Every time while a link is lost, because a deployment undoes it.
  if [[ -n $lost || -n $told ]] && react; then told=$lost; fi
  read -r -t "${TIME_FACTOR:-1}" -u "$never"
done
