# shellcheck shell=bash
# Faults of a whole room: its power, and its link.

# room LAB on|off HOST...: these hosts and their BMCs, all at once.
verb_room() {
  need_root
  [[ $# -gt 2 && $2 == @(on|off) ]] || die 'usage: lab room LAB on|off HOST...'
  want_lab "$1"
  use_cgroup2
  local action=$2 host
  shift 2
  for host; do want_host "$host"; done
  # No BMC may still answer for a host that is off.
  [[ $action == on ]] || for host; do bmc_off "$host"; done
  for host; do
    host_lock "$host"
    if [[ $action == off ]]; then
      power_off "$host" 'its room lost power'
    else
      cg_alive "$(cg_bmc "$host")" || bmc_on "$host"
      cg_alive "$(cg_host "$host")" || power_on "$host" self-test
    fi
    unlock
  done
  echo "$action: hosts $* of lab $LAB, with their BMCs"
}

ports_of() { for host; do host_var "$host" HOST_NICS | awk '{ print "\"" $2 "\"" }'; done | paste -sd ,; }
bmcs_of() { for host; do cut -d ' ' -f 1 "$LABDIR/hosts/$host/bmc/address"; done | paste -sd ,; }

# link LAB on | link LAB off HOST,... [HOST,...]: no frame passes between the two groups, or between one and all else. Each cable keeps its carrier.
verb_link() {
  need_root
  [[ "$# ${2:-}" == @(2\ on|[34]\ off) ]] || die 'usage: lab link LAB on, or: lab link LAB off HOST,... [HOST,...]'
  want_lab "$1"
  [[ -x /usr/sbin/nft ]] || die 'lab link: expected nft on this machine, got none. Fix: apt-get install nftables'
  local near far host rules=$'table bridge link\ndelete table bridge link\n' there others
  if [[ $2 == off ]]; then
    IFS=, read -ra near <<<"$3"
    IFS=, read -ra far <<<"${4:-}"
    for host in "${near[@]}" "${far[@]}"; do want_host "$host"; done
    there="{ $(ports_of "${far[@]}") }" others="{ $(bmcs_of "${far[@]}") }"
    ((${#far[@]})) || there="!= { $(ports_of "${near[@]}") }" others="!= { $(bmcs_of "${near[@]}") }"
    # The BMCs' addresses are the bridge's own.
    rules+="table bridge link {
      chain between { type filter hook forward priority 0; iifname { $(ports_of "${near[@]}") } oifname $there drop; iifname $there oifname { $(ports_of "${near[@]}") } drop; }
      chain to_bmcs { type filter hook input priority 0; iifname { $(ports_of "${near[@]}") } ip daddr $others drop; iifname $there ip daddr { $(bmcs_of "${near[@]}") } drop; }
    }"
  fi
  netns /usr/sbin/nft --file - <<<"$rules" || die 'lab link: expected a kernel with nftables for bridges, got an error. Fix: modprobe nf_tables'
  echo "$2: link of lab $LAB"
}
