# shellcheck shell=bash
# ceph, start: this host's manager and OSDs run, and every object has its copies. An OSD restarts only while every object has them, and
# no other OSD restarts.

with_restart_lock() { with_ceph_lock restart with_cluster_lock restart "$@"; }
healthy() { copies_complete; }
ready() { verify; }

# shellcheck source=osds.sh
. /usr/local/lib/openstack-ha/ceph/osds.sh

manager=/var/lib/ceph/mgr/ceph-$STEP_HOST
make_manager() {
  install -d -o ceph -g ceph -m 750 "$manager"
  ceph auth get-or-create "mgr.$STEP_HOST" mon 'allow profile mgr' osd 'allow *' mds 'allow *' -o "$manager/keyring.new" ||
    fail "expected a key for the manager of $STEP_HOST, got none from the monitors. Fix: see \`ceph -s\`"
  chown ceph:ceph "$manager/keyring.new"
  mv "$manager/keyring.new" "$manager/keyring"
}
manager_is() { "$1" "ceph-mgr@$STEP_HOST.service" /etc/ceph/ceph.conf "$manager/keyring" /usr/share/ceph/mgr/bcrypt.py; }
remove_manager() {
  stop_daemon "ceph-mgr@$STEP_HOST.service"
  ceph mgr fail "$STEP_HOST"
  rm -r "$manager"
}

# The numbers of the OSDs on the disks that the plan lists.
osds=()

# Monitors that had no quorum still list an OSD as up, so ask the daemon.
has_booted() { ceph daemon "osd.$1" status | jq -e '.state == "active"'; }

is_restored() { [[ -v PARAMS[restored] ]]; }
new_key() {
  systemctl stop "ceph-osd@$1.service"
  fetch_key "$1"
}
has_manager() { if is_restored; then has_known_key "mgr.$STEP_HOST" "$manager/keyring"; else [[ -e $manager/keyring ]]; fi; }

start_osds() {
  local disks device osd number uuid class empty=() adopted=()
  mapfile -t disks < <(param disks_here)
  for device in "${disks[@]:-$(default_disk)}"; do
    osd=$(osd_on "$device" "$(param fsid)")
    if [[ -z $osd ]]; then
      empty+=("$device")
      continue
    fi
    read -r number uuid <<<"$osd"
    must_be_known "$device" "$number" "$uuid"
    if ! is_adopted "$device" "$number"; then
      change "adopted osd.$number on $device" adopt_osd "$device" "$number"
      adopted+=("$number")
    elif is_restored && ! has_known_key "osd.$number" "$OSDS/ceph-$number/keyring"; then
      change "key of osd.$number" new_key "$number"
    fi
    class=$(class_of "$device")
    [[ -z $class || $(ceph osd crush get-device-class "osd.$number") == "$class" ]] || change "class $class of osd.$number" set_class "$number" "$class"
    osds+=("$number")
  done
  for device in "${empty[@]}"; do
    change "OSD ${device:+$device }of $STEP_HOST" create_osd "$device"
    checking || osds+=("$number")
  done
  for number in "${osds[@]}"; do
    checking || reload_units "ceph-osd@$number.service"
    units_up "ceph-osd@$number.service" /etc/ceph/ceph.conf
  done
  checking || for number in "${adopted[@]}"; do wait_for "$START_SECONDS" "osd.$number active" has_booted "$number"; done
}

# remove_unplanned_osds HOST...
remove_unplanned_osds() {
  local number uuid host weight
  local -A leaving=()
  managed_osds >"$STEP_DIR/osds"
  while read -r number uuid host weight; do
    if [[ " ${osds[*]} " == *" $number "* ]]; then
      [[ $weight != 0 ]] || ! was_emptied "$uuid" || change "osd.$number takes data again" refill_osd "$number" "$uuid"
    elif [[ " $* " == *" $host "* ]]; then
      [[ $weight == 0 ]] || change "emptied osd.$number" empty_osd "$number" "$uuid" "$weight"
      leaving[$number]=$uuid
    fi
  done <"$STEP_DIR/osds"
  for number in "${!leaving[@]}"; do change "removed osd.$number" remove_osd "$number" "${leaving[$number]}"; done
}

forget_host() {
  ceph osd crush remove "$1"
  ceph auth rm "mgr.$1"
}

# Hosts that have a manager's key and a place in the CRUSH map, and are not in the plan.
removed_hosts() {
  local host all
  all=$(ceph osd tree --format json | jq -r '.nodes[] | select(.type == "host") | .name') || return
  for host in $all; do
    if ! param hosts | grep -xF "$host" >/dev/null && ceph auth get "mgr.$host" &>/dev/null; then echo "$host"; fi
  done
}

# Under a lock, because Ceph gives the number of a purged OSD to the next new one.
forget_removed_hosts() {
  local removed host left
  removed=$(removed_hosts)
  remove_unplanned_osds "${removed//$'\n'/ }"
  for host in $removed; do
    left=$(ceph osd crush ls "$host")
    [[ -n $left ]] || change "removed host $host" forget_host "$host"
  done
}

if [[ $(param state) == drained ]]; then
  remove_unplanned_osds "$STEP_HOST"
  [[ ! -d $manager ]] || change "removed manager $STEP_HOST" remove_manager
else
  has_manager || change "manager $STEP_HOST" make_manager
  checking || reload_units "ceph-mgr@$STEP_HOST.service"
  units_up "ceph.target ceph-mgr.target ceph-osd.target"
  manager_is units_up
  # A restart waits until every object has its copies, so first start what is down here, and have Ceph copy what is lost.
  start_osds
  remove_unplanned_osds "$STEP_HOST"
  removed=$(removed_hosts)
  if [[ -n $removed ]]; then
    if checking; then forget_removed_hosts; else with_ceph_lock hosts forget_removed_hosts; fi
  fi
  checking || wait_for "$START_SECONDS" "all copies of Ceph's data" copies_complete
  manager_is units_running
  for number in "${osds[@]}"; do units_running "ceph-osd@$number.service" /etc/ceph/ceph.conf; done
fi

verified "$START_SECONDS"
