#!/bin/bash
# Runs on an installed host, for `./cloud host network --apply`. The new network begins with the next boot.
#
#   prepare SECONDS   save the present files, and take the new ones as a tar archive from standard input
#   confirm           keep the new network. Prints "kept", or "undone" if it is too late
#   undo              go back to the saved files, and reboot. A timer does that SECONDS after the boot
set -euo pipefail
shopt -s nullglob

state=/var/lib/openstack-ha-network
UNIT=openstack-network-undo
# All that sets up a network, and the links by which systemd starts it.
PLACES=(etc/systemd/network etc/network/interfaces etc/netplan etc/resolv.conf etc/cloud/cloud.cfg.d/99-openstack-ha-network.cfg)
OTHERS=(networking.service NetworkManager.service dhcpcd.service)

mkdir -p $state
exec 9>$state/lock
flock 9
cd /

restore() {
  local unit
  rm -rf "${PLACES[@]}"
  tar --extract --file $state/before.tar
  systemctl --quiet disable systemd-networkd.service
  while read -r unit; do systemctl --quiet enable "$unit"; done <$state/enabled
}

disarm() {
  systemctl --quiet disable --now $UNIT.timer
  rm -f $state/armed /etc/systemd/system/$UNIT.{service,timer}
  sync
}

save() {
  local place unit there=()
  for place in "${PLACES[@]}"; do [[ ! -e $place && ! -L $place ]] || there+=("$place"); done
  tar --create --file $state/before.tar --files-from /dev/null "${there[@]}"
  for unit in systemd-networkd.service "${OTHERS[@]}"; do
    ! systemctl is-enabled --quiet "$unit" 2>/dev/null || echo "$unit"
  done >$state/enabled
}

arm() {
  printf '%s\n' '[Service]' Type=oneshot "ExecStart=/bin/bash $state/switch undo" >/etc/systemd/system/$UNIT.service
  # From the timer's own start, because the boot may wait minutes for a network that doesn't come.
  printf '%s\n' '[Timer]' "OnActiveSec=$1" AccuracySec=1 '[Install]' WantedBy=timers.target >/etc/systemd/system/$UNIT.timer
  systemctl --quiet enable $UNIT.timer
  touch $state/armed
  sync
}

prepare() {
  local unit
  cat >$state/new.tar
  tar --list --file $state/new.tar >/dev/null
  # After an interrupted run, the saved files are still the last that have worked.
  [[ -e $state/armed ]] || save
  rm -f $state/undone
  arm "$1"
  mkdir -p etc/systemd/network
  # Those of `up`, for Open vSwitch, stay.
  find etc/systemd/network -mindepth 1 -maxdepth 1 ! -exec grep -qs '^# Written by openstack-ha' {} \; -exec rm -r {} +
  rm -f etc/netplan/*
  [[ ! -e etc/network/interfaces ]] || printf '%s\n' 'auto lo' 'iface lo inet loopback' >etc/network/interfaces
  [[ ! -d etc/cloud/cloud.cfg.d ]] || echo 'network: {config: disabled}' >etc/cloud/cloud.cfg.d/99-openstack-ha-network.cfg
  tar --extract --file $state/new.tar --no-same-owner --no-overwrite-dir --warning=no-timestamp
  for unit in "${OTHERS[@]}"; do ! grep -qxF "$unit" $state/enabled || systemctl --quiet disable "$unit"; done
  systemctl --quiet enable systemd-networkd.service
  sync
}

confirm() {
  if [[ -e $state/undone ]]; then
    echo undone
  else
    [[ ! -e $state/armed ]] || disarm
    echo kept
  fi
}

undo() {
  [[ -e $state/armed ]] || return 0
  restore
  touch $state/undone
  disarm
  systemctl reboot
}

"$@"
