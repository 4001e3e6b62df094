# shellcheck shell=bash
# ceph, bootstrap: this host's monitor, if it has one; then what the whole cluster has once: pools, users and the oldest supported
# client. Several hosts can create them at the same time.

mapfile -t MONITORS < <(param monitors)
mapfile -t hosts < <(param hosts)
fsid=$(param fsid)

# shellcheck source=osds.sh
. /usr/local/lib/openstack-ha/ceph/osds.sh
# shellcheck source=monitors.sh
. /usr/local/lib/openstack-ha/ceph/monitors.sh
# shellcheck source=racks.sh
. /usr/local/lib/openstack-ha/ceph/racks.sh
# shellcheck source=restore.sh
. /usr/local/lib/openstack-ha/ceph/restore.sh

quorum() { ceph quorum_status --format json | jq -e '.quorum | length > 0' >/dev/null; }
with_restart_lock() { with_ceph_lock restart with_cluster_lock restart "$@"; }
# Every other monitor is in quorum, which then survives the restart of this one.
healthy() {
  local out
  out=$(ceph quorum_status --format json |
    jq -r --arg host "$STEP_HOST" '[.monmap.mons[].name] - .quorum_names - [$host] | join(", ")') || out=all
  [[ -z $out ]] || {
    echo "Ceph's monitors not in quorum: $out"
    return 1
  }
}
ready() { ceph quorum_status --format json | jq -e --arg host "$STEP_HOST" '.quorum_names | index($host)' >/dev/null; }

# Writes the quorum to a file, once its surplus monitors all answer. One that has just died stays in it until its lease ends.
settled_quorum() {
  local name
  ceph quorum_status --format json >"$STEP_DIR/quorum" || return
  for name in $(jq -r '.quorum_names[]' "$STEP_DIR/quorum"); do
    is_monitor "$name" || ceph tell "mon.$name" version >/dev/null || return
  done
}

# pool NAME APPLICATION GROUPS
pool() {
  local name=$1
  # The gateway's .rgw.root has a name that Ceph reserves.
  ceph osd pool create "$name" "$3" "$3" replicated --yes-i-really-mean-it >/dev/null
  ceph osd pool application enable "$name" "$2" >/dev/null
}

# entry_of NAME: the key and the capabilities that the keyring on standard input has for the user.
entry_of() { awk -v head="[client.$1]" '/^\[/ { own = $0 == head } own && $1 ~ /^(key|caps)$/ { $1 = $1; print }' | sort; }

# An empty monitor must never found a cluster over the OSDs of an earlier one.
new_monitor() {
  local disks device osd used=()
  mapfile -t disks < <(param disks_here)
  for device in "${disks[@]:-$(default_disk)}"; do
    osd=$(osd_on "$device" "$fsid")
    [[ -z $osd ]] || used+=("$device")
  done
  if [[ -e $RESTORED/all-monitors ]]; then
    change "monitor $STEP_HOST recovered from the OSDs" recover_together "$fsid" "${used[@]}"
  elif ((${#used[@]} == 0)); then
    change "monitor $STEP_HOST" make_monitor "$fsid"
  elif ((${#hosts[@]} == 1)); then
    change "monitor $STEP_HOST recovered from its OSDs" make_monitor "$fsid" "${used[@]}"
  else
    change "monitor $STEP_HOST" rejoin_monitor "$fsid"
  fi
}

if is_monitor "$STEP_HOST"; then
  [[ -e $MONITOR_DATA/openstack-ha-made ]] || new_monitor
  # Never restarted: a target restarts all its units, OSDs too.
  units_up "ceph.target ceph-mon.target"
  units_up "ceph-mon@$STEP_HOST.service" /etc/ceph/ceph.conf
fi
wait_for 180 "Ceph's monitors in quorum" quorum
[[ ! -e $RESTORED/all-monitors || $(param leader) != "$STEP_HOST" ]] || change "keys and settings from the backup" load_settings
# Before a restart, which would wait for the monitor of a removed host.
wait_for 120 "Ceph's surplus monitors to answer or to leave the quorum" settled_quorum
silent=$(jq -r '([.monmap.mons[].name] - .quorum_names)[]' "$STEP_DIR/quorum")
for name in $silent; do
  is_monitor "$name" || change "removed monitor $name" ceph mon remove "$name"
done
if is_monitor "$STEP_HOST"; then
  units_running "ceph-mon@$STEP_HOST.service" /etc/ceph/ceph.conf
elif [[ -e $MONITOR_DATA/openstack-ha-made ]]; then
  change "removed monitor $STEP_HOST" remove_monitor
fi

if [[ $(ceph osd dump --format json | jq -r .require_min_compat_client) != mimic ]]; then
  # Older clients cannot delete an image while servers use clones of it.
  change "clients from mimic on" ceph osd set-require-min-compat-client mimic
fi
# Each call of ceph starts Python, so the list is read again only after a change.
read_pools() { listed=$(ceph osd pool ls detail --format json); }
# pool_has NAME FIELD: prints nothing if there is no such pool.
pool_has() { jq -r --arg name "$1" ".[] | select(.pool_name == \$name) | . + .options | $2" <<<"$listed"; }
# change_pool TEXT COMMAND...
change_pool() {
  change "$@"
  checking || read_pools
}
read_pools
mapfile -t pools < <(param pools)
for name in "${pools[@]}"; do
  read -r use least <<<"$(param service_pools | awk -v name="$name" '$1 == name { print $2, $3 }')"
  least=${least:-$(param pg_num_min)}
  [[ $(pool_has "$name" '.application_metadata != {}') == true ]] || change_pool "pool $name" pool "$name" "${use:-rbd}" "$least"
  # Ceph refuses a minimum above the present number.
  groups=$(pool_has "$name" .pg_num)
  ((${groups:-0} >= least)) || change_pool "pg_num of pool $name" ceph osd pool set "$name" pg_num "$least"
  for setting in "size $(param size)" "min_size $(param min_size)" "pg_num_min $least"; do
    option=${setting% *}
    [[ $(pool_has "$name" ".$option") == "${setting#* }" ]] ||
      change_pool "$option of pool $name" ceph osd pool set "$name" "$option" "${setting#* }"
  done
done
if [[ $(param leader) == "$STEP_HOST" ]]; then
  # The rule for racks can place copies only while the hosts are in racks.
  [[ $(param failure_domain) != host ]] || spread_pools host "${pools[@]}"
  place_hosts "${hosts[@]}"
  [[ $(param failure_domain) == host ]] || spread_pools "$(param failure_domain)" "${pools[@]}"
fi
# The manager cannot load this module's Python library.
! ceph mgr module ls --format json | jq -e '.enabled_modules | index("restful")' >/dev/null ||
  change "module restful off" ceph mgr module disable restful
mapfile -t users < <(param users)
ceph auth export >"$STEP_DIR/keyring" 2>/dev/null || fail "expected Ceph to list its users, got no answer. Fix: see \`ceph -s\`"
for user in "${users[@]}"; do
  [[ $(entry_of "$user" <"$STEP_DIR/keyring") == "$(entry_of "$user" </etc/ceph/ceph.mon.keyring)" ]] ||
    change "user $user" ceph auth import -i <(sed -n "/^\[client.$user\]/,/^\$/p" /etc/ceph/ceph.mon.keyring)
done
