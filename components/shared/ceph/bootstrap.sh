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

# With a limit: without a majority of monitors it waits for ever.
ceph() { timeout 30 ceph "$@" </dev/null; }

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

# pool NAME APPLICATION GROUPS
pool() {
  local name=$1
  # The gateway's .rgw.root has a name that Ceph reserves.
  ceph osd pool create "$name" "$3" "$3" replicated --yes-i-really-mean-it >/dev/null
  ceph osd pool application enable "$name" "$2" >/dev/null
}

# user_is NAME: with the planned key and capabilities.
user_is() {
  local wanted
  wanted=$(ceph-authtool --name "client.$1" --print-key /etc/ceph/ceph.mon.keyring)
  [[ $(ceph auth print-key "client.$1" 2>/dev/null) == "$wanted" ]] &&
    diff <(ceph auth get "client.$1" 2>/dev/null | sed -n 's/^[[:space:]]*\(caps .*\)/\1/p' | sort) \
      <(sed -n "/^\[client.$1\]/,/^\$/s/^\(caps .*\)/\1/p" /etc/ceph/ceph.mon.keyring | sort) >/dev/null
}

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
silent=$(ceph quorum_status --format json | jq -r '([.monmap.mons[].name] - .quorum_names)[]')
for name in $silent; do
  is_monitor "$name" || change "removed monitor $name" ceph mon remove "$name"
done
if is_monitor "$STEP_HOST"; then
  units_running "ceph-mon@$STEP_HOST.service" /etc/ceph/ceph.conf
elif [[ -e $MONITOR_DATA/openstack-ha-made ]]; then
  change "removed monitor $STEP_HOST" remove_monitor
fi

if [[ $(ceph osd get-require-min-compat-client) != mimic ]]; then
  # Older clients cannot delete an image while servers use clones of it.
  change "clients from mimic on" ceph osd set-require-min-compat-client mimic
fi
mapfile -t pools < <(param pools)
for name in "${pools[@]}"; do
  present=$(ceph osd pool ls detail --format json | jq -c --arg name "$name" '.[] | select(.pool_name == $name)')
  read -r use least <<<"$(param service_pools | awk -v name="$name" '$1 == name { print $2, $3 }')"
  least=${least:-$(param pg_num_min)}
  [[ -n $present && $(jq '.application_metadata != {}' <<<"$present") == true ]] || change "pool $name" pool "$name" "${use:-rbd}" "$least"
  # Ceph refuses a minimum above the present number.
  groups=$(ceph osd pool get "$name" pg_num 2>/dev/null | cut -d' ' -f2) || groups=
  ((${groups:-0} >= least)) || change "pg_num of pool $name" ceph osd pool set "$name" pg_num "$least"
  for setting in "size: $(param size)" "min_size: $(param min_size)" "pg_num_min: $least"; do
    option=${setting%:*}
    [[ $(ceph osd pool get "$name" "$option" 2>/dev/null) == "$setting" ]] ||
      change "$option of pool $name" ceph osd pool set "$name" "$option" "${setting#* }"
  done
done
if [[ $(param leader) == "$STEP_HOST" ]]; then
  # The rule for racks can place copies only while the hosts are in racks.
  [[ $(param failure_domain) == rack ]] || spread_pools host "${pools[@]}"
  place_hosts "${hosts[@]}"
  [[ $(param failure_domain) == host ]] || spread_pools rack "${pools[@]}"
fi
# The manager cannot load this module's Python library.
! ceph mgr module ls --format json | jq -e '.enabled_modules | index("restful")' >/dev/null ||
  change "module restful off" ceph mgr module disable restful
mapfile -t users < <(param users)
for user in "${users[@]}"; do
  user_is "$user" || change "user $user" ceph auth import -i <(sed -n "/^\[client.$user\]/,/^\$/p" /etc/ceph/ceph.mon.keyring)
done
