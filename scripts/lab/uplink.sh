# shellcheck shell=bash
# lab.uplink: the machine forwards from the networks of the lab's servers to its default route, by NAT. The tables of nftables are
# the only record, so it ends with the settings at a restart of the machine:
#
#   osha-uplink-LAB      the lab's rules
#   osha-closed-DEVICE   a lab switched forwarding on for that device, and only answers may use it

# Under npm, PATH begins with another program of this name.
nft() { /usr/sbin/nft "$@"; }
default_device() { ip -json -4 route show default | jq -r 'first(.[] | .dev // empty)'; }
forwarding() { echo "/proc/sys/net/ipv4/conf/$1/forwarding"; }
tables_named() { nft list tables ip | sed -n "s/^table ip osha-$1-//p"; }
uplink_table() { nft list table ip "osha-uplink-$LAB" 2>/dev/null; }

# A laptop's default route moves between its devices.
uplink_is_up() { [[ $UPLINK != true || $(uplink_table) == *"oifname \"$(default_device)\""* ]]; }

uplink_up() {
  local out name cidr address cable cables=() sources=''
  [[ -x /usr/sbin/nft ]] || die 'lab.uplink: expected nft on this machine, got none. Fix: apt-get install nftables'
  out=$(default_device)
  if [[ -z $out ]]; then
    say "warning: lab.uplink: this machine has no default route. Fix: when it has one, run ./cloud lab resume -s $LAB"
    return
  fi
  while read -r name cidr _ _ address; do
    [[ $address != - && $name == @("$PROVIDER"|prv*) ]] || continue
    cables+=("$(cable_machine "$TAG" "$name")")
    sources+="$cidr,"
  done <<<"$PLAN"
  [[ -n $sources ]] || die 'lab.uplink: expected a network whose gateway is this machine, got none. Fix: set networks.external'
  # Link-local addresses include the metadata service of a machine that is itself a cloud's server.
  nft --file - <<END || die 'lab.uplink: expected a kernel with NAT in nftables, got an error. Fix: set lab.uplink to false'
table ip osha-uplink-$LAB
delete table ip osha-uplink-$LAB
table ip osha-uplink-$LAB {
  chain forward {
    type filter hook forward priority filter
    ct state established,related accept
    iifname "osha-$TAG-*" oifname "$out" ip saddr { $sources } ip daddr != 169.254.0.0/16 accept
    iifname "osha-$TAG-*" drop
    oifname "osha-$TAG-*" drop
  }
  chain postrouting {
    type nat hook postrouting priority srcnat
    oifname "$out" ip saddr { $sources } masquerade
  }
}
END
  [[ $(<"$(forwarding "$out")") == 1 ]] || nft --file - <<END
table ip osha-closed-$out {
  chain forward {
    type filter hook forward priority filter
    ct status snat,dnat accept
    iifname "$out" drop
  }
}
END
  for cable in "$out" "${cables[@]}"; do echo 1 >"$(forwarding "$cable")"; done
}

uplink_down() {
  local rules cables file device
  rules=$(uplink_table) || return 0
  # A lab that is half removed has no plan any more.
  cables=$(grep -om 1 'osha-[a-z0-9]*-\*' <<<"$rules")
  for file in $(forwarding "$cables"); do forward_as_machine "$file"; done
  if [[ $(tables_named uplink) == "$LAB" ]]; then
    for device in $(tables_named closed); do
      forward_as_machine "$(forwarding "$device")"
      nft delete table ip "osha-closed-$device"
    done
  fi
  nft delete table ip "osha-uplink-$LAB"
}

# Docker or libvirt may have made the machine a router meanwhile.
forward_as_machine() { [[ ! -e $1 ]] || cat /proc/sys/net/ipv4/ip_forward >"$1"; }
