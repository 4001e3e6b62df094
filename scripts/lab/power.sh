# shellcheck shell=bash
# Power of a host, and its BMC (ipmi_sim), which switches it.

verb_power() {
  need_root
  [[ $# == 3 && $2 == @(on|off|reset|status) ]] || die 'usage: lab power LAB on|off|reset|status HOST, or: lab power LAB off --all'
  local action=$2 host=$3 now=off
  want_lab "$1"
  use_cgroup2
  if [[ $action == off && $host == --all ]]; then
    power_off_all
    return
  fi
  want_host "$host"
  host_lock "$host"
  if cg_alive "$(cg_host "$host")"; then now=on; fi
  if [[ $action == status ]]; then
    if [[ $now == off && -e $LABDIR/hosts/$host/power ]]; then cat "$LABDIR/hosts/$host/power"; else echo "$now"; fi
    return
  fi
  if [[ $now == "$action" ]]; then
    echo unchanged
    return
  fi
  [[ $action == on ]] || power_off "$host" 'lab power off'
  [[ $action == off ]] || power_on "$host"
  echo "$action: host $host of lab $LAB"
}

power_off_all() {
  local host count=0
  for host in $(lab_hosts); do
    cg_alive "$(cg_host "$host")" || continue
    host_lock "$host"
    power_off "$host" 'lab power off --all'
    unlock
    count=$((count + 1))
  done
  if ((count)); then echo "off: $count hosts of lab $LAB"; else echo unchanged; fi
}

want_host() {
  check_host_name "$1"
  [[ -e $LABDIR/hosts/$1/host.json ]] ||
    die "host $1 of lab $LAB: no such host. The lab has: $(lab_hosts | tr '\n' ' ')"
}

host_lock() { lock_dir "$LABDIR/hosts/$1" 60 "host $1 of lab $LAB"; }

# verb_chassis LAB HOST get|set WHAT [VALUE]: what ipmi_sim calls as the host's chassis. It answers nobody while we
# work, so nothing here waits for the guest.
verb_chassis() {
  use_lab "$1"
  use_cgroup2
  local host=$2
  shift 2
  case "$*" in
    'get power') if has_power "$host"; then echo power:1; else echo power:0; fi ;;
    'set power 0') host_lock "$host" && power_off "$host" 'power off by its BMC' ;;
    'set power 1')
      if ! has_power "$host"; then
        : >"$LABDIR/hosts/$host/bmc/state/pressed"
        press_on "$host" </dev/null &>>"$LABDIR/hosts/$host/bmc/log" &
      fi
      ;;
    'set reset '* | 'set power_cycle '*)
      host_lock "$host"
      power_off "$host" 'reset by its BMC'
      power_on "$host" self-test
      ;;
    # A soft power off is what pressing the button does: the guest's init gets the signal for it.
    'set shutdown '*) power_button "$host" ;;
    'get '*) echo "$2:none" ;;
    *) ;;
  esac
}

# has_power HOST: as its BMC sees it. On this machine, the processes of a host without power can take seconds to end.
has_power() {
  local dir=$LABDIR/hosts/$1
  [[ -e $dir/bmc/state/pressed ]] || { [[ ! -e $dir/power ]] && cg_alive "$(cg_host "$1")"; }
}

press_on() {
  # shellcheck disable=SC2064  # the path is known only here
  trap "rm -f '$LABDIR/hosts/$1/bmc/state/pressed'" EXIT
  host_lock "$1"
  cg_alive "$(cg_host "$1")" || power_on "$1" self-test
}

power_button() {
  local pid
  read -r pid <"$(cg_host "$1")/vm/payload/init.scope/cgroup.procs" || return 0
  kill -s SIGRTMIN+4 "$pid"
}

# power_off HOST WHY: as if the plug were pulled. The cables go first, or the kernel would close the dead processes'
# connections, and others would know at once.
power_off() {
  local dir=$LABDIR/hosts/$1
  drop_peers "$1"
  if cg_alive "$(cg_host "$1")"; then
    echo 1 >"$(cg_host "$1")/cgroup.kill"
    pause_merging
    printf '%(%FT%T)T off: %s\n' -1 "$2" | tee -a "$dir/console.log" >"$dir/power"
  fi
  cg_end "$(cg_host "$1")"
}

drop_peers() {
  local peer
  netns_exists || return 0
  while read -r _ peer _; do
    [[ -z $peer ]] || echo "link delete $peer"
  done < <(host_var "$1" HOST_NICS) | ip -n "$NETNS" -force -batch - 2>/dev/null || true
}

# power_on HOST [self-test]: switched on by its BMC, a host is on at once and boots after its firmware's self-test, as a
# server does.
power_on() {
  local dir=$LABDIR/hosts/$1 cg lower cpu post=0
  [[ -z ${2:-} ]] || post=$(jq -r '.bmc.postSeconds // 0' "$dir/host.json")
  netns_exists || die "lab $LAB: expected its namespace $NETNS, got none (was the machine restarted?). Fix: ./cloud lab resume -s $LAB"
  for lower in $(tr ':' ' ' <"$dir/lower"); do
    [[ -d $lower ]] ||
      die "host $1: expected the image its disk is built on, got no $lower. Fix: delete and create the host again, its disk cannot be used without the image"
  done
  cg=$(cg_host "$1")
  cg_end "$cg"
  mkdir -p "$cg/sup"
  rm -f "$dir/power"
  if [[ -e $dir/console.log && $(stat -c %s "$dir/console.log") -gt 1048576 ]]; then mv -f "$dir/console.log" "$dir/console.log.1"; fi
  printf '%(%FT%T)T on\n' -1 >>"$dir/console.log"
  cpu=$(cpu_share "$1")
  merge_pages
  detach "$cg/sup" "$dir/console.log" nsenter "--net=$NETNS_FILE" -- unshare --mount --propagation slave -- \
    bash "$LABDIR/bin/runner.sh" "$dir" "$post" "$cpu"
}

# --- BMC -----------------------------------------------------------------------------------------

bmc_on() {
  local host=$1 dir=$LABDIR/hosts/$1/bmc cg address port
  cg=$(cg_bmc "$host")
  read -r address port <"$dir/address"
  cg_end "$cg"
  mkdir -p "$cg"
  ip -n "$NETNS" address replace "$address/32" dev br-mgmt
  # Linux drops a bridge's routes with its last address, as when a restore recreates all hosts.
  ip -n "$NETNS" route replace "$(jq -r .networks.management.cidr "$LABDIR/lab.json")" dev br-mgmt
  # What it remembers would win over its configuration.
  rm -rf "$dir/state"
  mkdir -p "$dir/state"
  : >"$dir/log"
  # A real one has its own processor. Beside busy hosts, this one would answer later than ipmitool waits. Where the kernel shares the
  # cores among sessions (autogroup), nice counts only within one, so the session needs a priority too.
  detach "$cg" "$dir/log" sh -c '[ ! -e /proc/self/autogroup ] || echo -20 >/proc/self/autogroup; exec "$@"' sh \
    nsenter "--net=$NETNS_FILE" -- nice -n -10 ipmi_sim -n -c "$dir/lan.conf" -f "$dir/bmc.emu" -s "$dir/state"
  wait_for 10 bmc_listens "$address" "$port" ||
    die "BMC of $host: expected ipmi_sim on $address:$port within 10 s, got nothing there. Fix: see $dir/log"
}

bmc_listens() { [[ -n $(netns ss -Hnlu src "$1:$2") ]]; }

bmc_off() {
  local address=''
  cg_end "$(cg_bmc "$1")"
  [[ ! -e $LABDIR/hosts/$1/bmc/address ]] || read -r address _ <"$LABDIR/hosts/$1/bmc/address"
  if [[ -n $address ]] && netns_exists; then ip -n "$NETNS" address delete "$address/32" dev br-mgmt 2>/dev/null || true; fi
}
