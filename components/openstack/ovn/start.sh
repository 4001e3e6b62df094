# shellcheck shell=bash
# ovn, start: its databases and northd run with their newest configuration. One member restarts at a time.

mapfile -t files < <(param files)
mapfile -t units < <(param units)
mapfile -t members < <(param members)
own_address=$(param address)

# servers DATABASE NAME: id, address, port and more of each member that the database knows.
servers() {
  timeout 10 ovn-appctl -t "/run/ovn/ovn$1_db.ctl" cluster/status "$2" |
    sed -nE 's/^ +([0-9a-f]{4}) \([0-9a-f]{4} at \w+:([0-9.]+):([0-9]+)\)/\1 \2 \3/p'
}

# has_majority DATABASE NAME: also without this host. Where the database does not answer, a restart takes nothing.
has_majority() {
  local address port all=0 others=0
  while read -r _ address port _; do
    all=$((all + 1))
    [[ $1 != sb ]] || port=$(param sb_probe_port)
    if [[ $address != "$own_address" ]] && timeout 2 bash -c ">/dev/tcp/$address/$port" 2>/dev/null; then others=$((others + 1)); fi
  done < <(servers "$1" "$2")
  ((all < 2 || 2 * others > all)) || {
    echo "$2 runs on $others of $((all - 1)) other hosts"
    return 1
  }
}
healthy() { has_majority nb OVN_Northbound && has_majority sb OVN_Southbound; }
ready() { verify; }

# The units wait for each other, and for a leader.
units_running "${units[*]} ovn-central.service" "${files[@]}"
verified "$START_SECONDS"

# unplanned_members DATABASE NAME: ids of the members that are not in the plan, and of the former one at this host's own address, whose
# disk is lost. The cluster counts them all for its majority.
unplanned_members() {
  local id address rest
  servers "$1" "$2" | while read -r id address _ rest; do
    if [[ " ${members[*]} " != *" $address "* || ($address == "$own_address" && $rest != *"(self)"*) ]]; then echo "$id"; fi
  done
}
all_planned() { [[ -z $(unplanned_members "$1" "$2") ]] || {
  echo "also $(unplanned_members "$1" "$2" | paste -sd ' ')"
  return 1
}; }
remove_members() {
  local id
  for id in $(unplanned_members "$1" "$2"); do
    ovn-appctl -t "/run/ovn/ovn$1_db.ctl" cluster/kick "$2" "$id" ||
      fail "expected OVN's database $1 to remove the member $id, got an error from cluster/kick. Fix: see the log"
  done
  wait_for "$START_SECONDS" "only planned members in OVN's database $1" all_planned "$1" "$2"
}

# election_timer DATABASE NAME: its milliseconds if this member is the leader. Only the leader can change them.
election_timer() {
  timeout 10 ovn-appctl -t "/run/ovn/ovn$1_db.ctl" cluster/status "$2" |
    awk '/^Role: leader/ { leads = 1 } /^Election timer:/ && leads { print $3 }'
}
# OVN doubles it at most: one step a call, until it is as planned or another member leads.
set_election_timer() {
  local now
  now=$(election_timer "$1" "$2")
  [[ -z $now || $now == "$election" ]] || {
    ovn-appctl -t "/run/ovn/ovn$1_db.ctl" cluster/change-election-timer "$2" $((2 * now < election ? 2 * now : election))
    return 1
  }
}

election=$(param election_ms)
for database in "nb OVN_Northbound" "sb OVN_Southbound"; do
  read -r short name <<<"$database"
  found=$(unplanned_members "$short" "$name") || found=
  [[ -z $found ]] || change "removed members of $short: ${found//$'\n'/ }" with_cluster_lock ovn-members remove_members "$short" "$name"
  found=$(election_timer "$short" "$name") || found=
  [[ -z $found || $found == "$election" ]] || change "election timer of $short from $found to $election ms" \
    wait_for "$START_SECONDS" "the election timer of OVN's database $short at $election ms" set_election_timer "$short" "$name"
done

# Routers leave a gateway that is silent for three of these intervals.
northbound() {
  ovn-nbctl --no-leader-only --timeout 30 "$@" || fail "expected an answer from OVN's northbound database, got an error from ovn-nbctl. Fix: see the log"
}
bfd=$(northbound --if-exists get NB_Global . options:bfd-min-rx)
interval=$(param bfd_ms)
[[ $bfd == "\"$interval\"" ]] || change "gateways are checked every $interval ms" northbound set NB_Global . "options:bfd-min-rx=$interval"
