# shellcheck shell=bash
# A lab as a whole: bring it back, remove it, look at it.

# resume LAB [HOST...]: after a restart of the machine only the disks and descriptors are left; rebuild the rest from them. The
# hosts that are named stay as they are.
verb_resume() {
  need_root
  (($# >= 1)) || die 'usage: lab resume LAB [HOST THAT STAYS AS IT IS...]'
  want_lab "$1"
  use_cgroup2
  local host hosts started notes='' left=" ${*:2} "
  started=$(now_ms)
  # Without host.json its creation was interrupted, and `lab host` completes it.
  mapfile -t hosts < <(for host in $(lab_hosts); do [[ $left == *" $host "* || ! -e $LABDIR/hosts/$host/host.json ]] || echo "$host"; done)
  register_state
  local down=()
  for host in "${hosts[@]}"; do
    cg_alive "$(cg_host "$host")" && cg_alive "$(cg_bmc "$host")" || down+=("$host")
  done
  if ((${#down[@]} == 0)) && network_is_up; then
    merge_pages
    mirror_up "${hosts[@]}"
    if ((MIRROR_CHANGED)); then echo "repaired: package source of lab $LAB"; else echo "unchanged: all hosts run"; fi
    return
  fi
  lock_dir "$LABDIR" 120 "lab $LAB"
  install_scripts
  network_up
  for host in "${down[@]}"; do
    host_lock "$host"
    if cg_dead "$(cg_bmc "$host")"; then bmc_on "$host"; fi
    if cg_dead "$(cg_host "$host")"; then
      if [[ -e $LABDIR/hosts/$host/power ]]; then notes+=", $host had been $(cut -d' ' -f2- "$LABDIR/hosts/$host/power")"; fi
      power_on "$host"
    fi
    unlock
  done
  for host in "${hosts[@]}"; do
    wait_ssh "$host" "$(host_var "$host" HOST_ADDRESS)" 90
  done
  mirror_up "${hosts[@]}"
  echo "resumed: lab $LAB, ${#down[@]} of ${#hosts[@]} hosts started$notes ($(seconds_since "$started") s)"
}

verb_destroy() {
  need_root
  (($# == 1)) || die 'usage: lab destroy LAB'
  use_lab "$1"
  use_cgroup2
  if [[ ! -e $LABDIR && ! -d $(cg_lab) ]] && ! netns_exists; then
    echo unchanged
    return
  fi
  lock_dir "$LABDIR" 60 "lab $LAB"
  lab_remove
  echo "deleted: lab $LAB"
}

# lab_remove: processes first, then what they used. The caller holds the lab's lock.
lab_remove() {
  local host
  for host in $(lab_hosts); do host_lock "$host"; done
  cg_end "$(cg_lab)"
  cpu_end '*'
  network_down
  rm -rf --one-file-system "$LABDIR"
  rmdir "$STATE/labs" 2>/dev/null && merge_no_pages
  [[ -e $STATE/labs ]] || rm -f "$(state_link)"
  rmdir "$STATE" 2>/dev/null || true
  if [[ $CGROUP2 == /run/openstack-ha-cgroup2 && ! -e $STATE/labs ]]; then
    umount "$CGROUP2" && rmdir "$CGROUP2"
  fi
}

verb_exec() {
  need_root
  [[ ${2:-} != -- ]] || set -- "$1" "${@:3}"
  (($# >= 2)) || die 'usage: lab exec LAB -- COMMAND...'
  want_lab "$1"
  use_cgroup2
  netns_exists || die "lab $LAB: expected its namespace $NETNS, got none. Fix: ./cloud lab resume -s $LAB"
  # In the lab's cgroup, so that destroy ends what still runs.
  mkdir -p "$(cg_lab)/exec"
  echo "$$" >"$(cg_lab)/exec/cgroup.procs"
  exec nsenter "--net=$NETNS_FILE" -- "${@:2}"
}

verb_list() {
  local d on host hosts
  for d in "$STATE"/labs/*/; do
    [[ -e $d ]] || { echo 'no labs' && return; }
    d=${d%/}
    use_lab "${d##*/}"
    use_cgroup2
    on=0
    mapfile -t hosts < <(lab_hosts)
    for host in "${hosts[@]}"; do cg_dead "$(cg_host "$host")" || on=$((on + 1)); done
    printf '%s: %d hosts, %d on, network %s\n' "$LAB" "${#hosts[@]}" "$on" "$(netns_exists && echo up || echo down)"
  done
}

verb_show() {
  local lab=${1:-} json=${2:-}
  [[ -n $lab ]] || die 'usage: lab show LAB [--json]'
  want_lab "$lab"
  use_cgroup2
  local out
  out=$(lab_json)
  if [[ $json == --json ]]; then
    printf '%s\n' "$out"
  else
    jq -r '"lab \(.name): network \(.network), folder \(.folder)",
      (.hosts[] | "  \(.name)  \(.power)  \(.addresses.management)  BMC \(.bmc.address) \(.bmc.power)")' <<<"$out"
  fi
}

lab_json() {
  local host dir
  for host in $(lab_hosts); do
    dir=$LABDIR/hosts/$host
    jq --arg power "$(cg_dead "$(cg_host "$host")" && echo off || echo on)" \
      --arg bmc "$(cg_dead "$(cg_bmc "$host")" && echo off || echo on)" --arg nics "$(host_var "$host" HOST_NICS)" \
      '{name, power: $power, addresses, bmc: (.bmc + {power: $bmc}),
        nics: ($nics | split("\n") | map(split(" ") | {name: .[0], peer: .[1]}))}' "$dir/host.json"
  done | jq -s --slurpfile lab "$LABDIR/lab.json" --arg network "$(netns_exists && echo up || echo down)" --arg dir "$LABDIR" \
    '$lab[0] + {network: $network, folder: $dir, hosts: .}'
}
