#!/bin/bash
# shellcheck disable=SC2153
# Runs in the installer. It sets up the host's planned network. If no login comes through that, it offers the management address on a bond
# of all ports, then on each port alone, so that the command can say what is wrong. /run/installer/way names what it is trying.
set -u
shopt -s nullglob

plan=/etc/installer
files=/run/systemd/network
# shellcheck source=/dev/null
. $plan/management
# A switch with spanning tree needs up to 50 s before it forwards.
WAIT_SECONDS=60

# Without the USB link to the BMC.
ports() {
  local port
  for port in /sys/class/net/*/device; do
    [[ $(readlink -f "$port") == */usb* ]] || basename "${port%/*}"
  done
}

clear_network() {
  local kind link
  systemctl stop systemd-networkd.socket systemd-networkd.service
  for kind in vlan bridge bond; do
    for link in $(ip -brief link show type $kind | cut -d' ' -f1); do ip link delete "${link%@*}"; done
  done
  for link in $(ports); do ip address flush dev "$link" && ip link set "$link" down; done
  mkdir -p $files
  rm -f $files/*
}

# Not by udev: it can't give two ports each other's names.
name_ports() {
  local name mac port
  while read -r name mac; do
    for port in $(ports); do
      [[ $(<"/sys/class/net/$port/address") == "$mac" && $port != "$name" ]] || continue
      [[ ! -e /sys/class/net/$name ]] || ip link set "$name" name "other$(<"/sys/class/net/$name/ifindex")"
      ip link set "$port" name "$name"
    done
  done <$plan/names
}

# offer_on INTERFACE
offer_on() {
  local link=$1
  if [[ -n $VLAN ]]; then
    printf '[Match]\nName=%s\n[Network]\nVLAN=search\nLinkLocalAddressing=no\n' "$link" >$files/below.network
    printf '[NetDev]\nName=search\nKind=vlan\n[VLAN]\nId=%s\n' "$VLAN" >$files/search.netdev
    link=search
  fi
  printf '[Match]\nName=%s\n[Network]\nAddress=%s\nGateway=%s\nLinkLocalAddressing=no\n' "$link" "$ADDRESS" "$GATEWAY" >$files/search.network
}

# try WAY SECONDS: ends the search if somebody logs in.
try() {
  local end=$((SECONDS + $2))
  echo "$1" >/run/installer/way
  rm -f /run/installer/login
  systemctl start systemd-networkd.service
  echo "installer: waiting for a login at $ADDRESS (network: $1)"
  while ((SECONDS < end)); do
    sleep 1
    [[ ! -e /run/installer/login ]] || exit 0
  done
  clear_network
}

mkdir -p /run/installer
rm -f /run/installer/way
udevadm settle
clear_network
name_ports
while :; do
  for port in $PORTS; do
    [[ -e /sys/class/net/$port ]] || continue
    cp $plan/network/*.{netdev,network} $files
    try "planned $PLAN" $((2 * WAIT_SECONDS))
    break
  done

  printf '[NetDev]\nName=all\nKind=bond\n[Bond]\nMode=802.3ad\nLACPTransmitRate=fast\nMIIMonitorSec=0.1\n' >$files/all.netdev
  printf '[Match]\nName=%s\n[Network]\nBond=all\n' "$(ports | paste -sd ' ')" >$files/ports.network
  offer_on all
  try bond $WAIT_SECONDS

  for port in $(ports); do ip link set "$port" up; done
  sleep 10
  for port in $(ports | while read -r each; do ! grep -qsx 1 "/sys/class/net/$each/carrier" || echo "$each"; done); do
    offer_on "$port"
    try "port $port" $WAIT_SECONDS
  done
  clear_network
done
