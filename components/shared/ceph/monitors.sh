# shellcheck shell=bash
# ceph: create, recover and remove this host's monitor. MONITORS has a line `NAME ADDRESS` for each monitor of the plan.

MONITOR_DATA=/var/lib/ceph/mon/ceph-$STEP_HOST

is_monitor() { [[ " ${MONITORS[*]%% *} " == *" $1 "* ]]; }

# make_monitor FSID [DEVICE...]
make_monitor() {
  make_store "$@"
  finish_monitor
}

# make_monmap FSID: as $STEP_DIR/monmap.
make_monmap() {
  local each options=()
  for each in "${MONITORS[@]}"; do options+=(--addv "${each%% *}" "[v2:${each##* }:3300,v1:${each##* }:6789]"); done
  monmaptool --create --clobber --fsid "$1" "${options[@]}" "$STEP_DIR/monmap" >/dev/null
}

# newest_epoch: of the OSDs' maps in the monitor's database.
newest_epoch() {
  ceph-monstore-tool "$MONITOR_DATA" get osdmap -- --out "$STEP_DIR/osdmap" >&2 &&
    osdmaptool --print "$STEP_DIR/osdmap" | sed -n 's/^epoch //p' | grep .
}

# make_store FSID [DEVICE...]: with the cluster's maps from the OSDs on these disks, or else empty.
make_store() {
  local map=$STEP_DIR/monmap
  make_monmap "$1"
  # Left of an interrupted run, and never started.
  rm -rf "$MONITOR_DATA"
  install -d -o ceph -g ceph -m 750 "$MONITOR_DATA"
  ceph-mon --mkfs --id "$STEP_HOST" --monmap "$map" --keyring /etc/ceph/ceph.mon.keyring --setuser root --setgroup root ||
    fail "expected a monitor's database on $STEP_HOST, got an error from ceph-mon --mkfs. Fix: see the log"
  (($# == 1)) || recover_store "$map" "${@:2}"
}

finish_monitor() {
  chown -R ceph:ceph "$MONITOR_DATA"
  touch "$MONITOR_DATA/openstack-ha-made"
}

# recover_store MONMAP DEVICE...: "Recovery using OSDs" of Ceph's manual. Managers and OSDs get new keys.
recover_store() {
  local map=$1 device data=$STEP_DIR/osd
  shift
  systemctl stop ceph-osd.target ceph-mgr.target
  rm -rf "$MONITOR_DATA/store.db" /var/lib/ceph/mgr/*/keyring
  # The first call claims that the store has all maps since epoch 1, and only a second one corrects that.
  for device in "$1" "$@"; do
    rm -rf "$data"
    prime_osd "$device" "$data"
    ceph-authtool --create-keyring "$data/keyring" --gen-key --name "osd.$(<"$data/whoami")" \
      --cap "${OSD_CAPS[@]:0:2}" --cap "${OSD_CAPS[@]:2:2}" --cap "${OSD_CAPS[@]:4:2}"
    ceph-objectstore-tool --no-mon-config --data-path "$data" --op update-mon-db --mon-store-path "$MONITOR_DATA" ||
      fail "expected Ceph's maps from the OSD on $device of $STEP_HOST, got an error from ceph-objectstore-tool. Fix: see the log"
    [[ ! -d $OSDS/ceph-$(<"$data/whoami") ]] || install -o ceph -g ceph -m 600 "$data/keyring" "$OSDS/ceph-$(<"$data/whoami")"
  done
  # It prints the keys.
  ceph-monstore-tool "$MONITOR_DATA" rebuild -- --keyring /etc/ceph/ceph.mon.keyring --monmap "$map" >/dev/null ||
    fail "expected a monitor's database from the OSDs of $STEP_HOST, got an error from ceph-monstore-tool. Fix: see the log"
}

# Without a quorum a monitor answers no command, but it accepts connections, and new monitors copy its database.
another_monitor_runs() {
  local each
  for each in "${MONITORS[@]}"; do
    # shellcheck disable=SC2016
    if [[ ${each%% *} != "$STEP_HOST" ]] && timeout 5 bash -c ': <>"/dev/tcp/$0/3300"' "${each##* }" 2>/dev/null; then return 0; fi
  done
  echo "none, and new monitors would found an empty cluster. Fix: start a storage host that has kept its system disk. If none has, see docs/storage.md"
  return 1
}

# rejoin_monitor FSID
rejoin_monitor() {
  wait_for 60 "a running monitor of the Ceph cluster whose data is on $STEP_HOST" another_monitor_runs
  make_monitor "$1"
}

planned_in_quorum() {
  local out
  out=$(ceph quorum_status --format json | jq -r '$ARGS.positional - .quorum_names | join(", ")' --args "${MONITORS[@]%% *}") || out=all
  [[ -z $out ]] || {
    echo "not in quorum: $out"
    return 1
  }
}

remove_monitor() {
  wait_for 180 "the monitors that stay in quorum" planned_in_quorum
  with_restart_lock leave_quorum
}

leave_quorum() {
  stop_daemon "ceph-mon@$STEP_HOST.service"
  wait_for 120 "the removal of the monitor $STEP_HOST" ceph mon remove "$STEP_HOST"
  rm -f "$MONITOR_DATA/openstack-ha-made"
  rm -r "$MONITOR_DATA"
}
