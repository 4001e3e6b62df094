# shellcheck shell=bash
# The hosts' package source: mirror.py, which passes their requests to the machine's Debian mirror.

MIRROR_PORT=3142

# mirror_up HOST...: the lab's mirror runs, and these running hosts use it. MIRROR_CHANGED=1 if something was missing.
mirror_up() {
  local host suite
  MIRROR_CHANGED=0
  (($#)) || return 0
  lock_dir "$LABDIR/mirror" 300 "package source of lab $LAB"
  suite=$(jq -r .suite "$(cut -d: -f2 "$LABDIR/hosts/$1/lower")/../spec.json") ||
    die "host $1: expected the image its disk is built on, got none. Fix: ./cloud host replace $1 -s $LAB"
  mirror_find "$suite"
  if [[ -e $LABDIR/mirror/sources ]]; then
    mirror_settings
    mirror_start
    for host; do mirror_use "$host"; done
  fi
  unlock
}

# mirror_find SUITE: queries the mirrors only if the machine names others than last time. A lab also starts offline.
mirror_find() {
  local at=$LABDIR/mirror named sources
  named="$1 ${OPENSTACK_HA_MIRROR:-$(debian_sites)}"
  [[ ! -e $at/named || $named != "$(<"$at/named")" ]] || return 0
  if sources=$(image_sources "$1" 2>"$at/error"); then
    write_file "$at/sources" 600 <<<"$sources"
    write_file "$at/named" 600 <<<"$named"
  else
    say "warning: lab $LAB: its hosts may be unable to install packages: $(sed 's/^error: //' "$at/error")"
  fi
  rm "$at/error"
}

# In a file, because a proxy's URL can hold a password.
mirror_settings() {
  local settings
  settings=$(jq --rawfile sources "$LABDIR/mirror/sources" '{
    network: .networks.management.cidr,
    machine: .networks.management.address,
    sites: ([$sources | splits("\n") | select(. != "") | split(" ") | {key: .[-2], value: (.[-3] | sub("/+$"; ""))}] | from_entries),
    environment: ($ENV | {http_proxy, https_proxy, no_proxy, APT_CONFIG} | with_entries(select(.value)))}' "$LABDIR/lab.json")
  write_file "$LABDIR/mirror/settings.json" 600 <<<"$settings"
}

mirror_listens() { [[ -n $(netns ss -Hnlt sport "$MIRROR_PORT") ]]; }

mirror_start() {
  local at=$LABDIR/mirror
  if mirror_listens && cmp -s "$HERE/mirror.py" "$at/mirror.py"; then return; fi
  cg_end "$(cg_mirror)"
  rm -rf "$at/downloads" "$at/log"
  mkdir -p "$(cg_mirror)" "$at/downloads"
  write_file "$at/mirror.py" 600 <"$HERE/mirror.py"
  detach "$(cg_mirror)" "$at/log" python3 "$at/mirror.py" "$at" "$NETNS_FILE" "$MIRROR_PORT"
  wait_for 60 mirror_listens ||
    die "package source of lab $LAB: expected it on port $MIRROR_PORT within 60 s, got nothing there. Fix: see $at/log"
  MIRROR_CHANGED=1
}

# mirror_use HOST: writes apt's sources when they differ from the last ones, so a change made on the host stays.
mirror_use() {
  local at=$LABDIR/hosts/$1 address sources pid
  # The lab's namespace has no other addresses than those of the BMCs.
  read -r address _ <"$at/bmc/address"
  sources=$(jq -r --arg url "http://$address:$MIRROR_PORT" '.sites | keys[] | "deb \($url)/\(.) \(.) main"' "$LABDIR/mirror/settings.json")
  [[ ! -e $at/sources.list || $sources != "$(<"$at/sources.list")" ]] || return 0
  pid=$(wait_for 90 grep -sm1 . "$(cg_host "$1")/vm/payload/init.scope/cgroup.procs") ||
    die "host $1: expected it to boot within 90 s, got no init. Fix: see $at/console.log"
  # The first byte comes when the machine has the whole file.
  write_file "/proc/$pid/root/etc/apt/apt.conf.d/10openstack-ha-lab" 644 <<<'Acquire::http::Timeout "600";'
  write_file "/proc/$pid/root/etc/apt/sources.list" 644 <<<"$sources"
  write_file "$at/sources.list" 600 <<<"$sources"
  MIRROR_CHANGED=1
}
