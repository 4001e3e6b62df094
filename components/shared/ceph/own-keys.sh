# shellcheck shell=bash
# ceph, bootstrap, with a new seed: first the monitors get their new key. In the next step, that key changes the administrator's.

planned=/etc/ceph/ceph.mon.keyring
own=/var/lib/ceph/mon/ceph-$STEP_HOST/keyring

as_monitor() { timeout 30 ceph --name mon. --keyring "$planned" "$@" </dev/null; }

# Monitors with different keys don't talk, so this can't wait for the others. Reads and writes go on meanwhile.
new_monitor_key() {
  systemctl stop "ceph-mon@$STEP_HOST.service"
  sed -n '/^\[mon.\]/,/^$/p' "$planned" | write_as ceph "$own"
  start_units "ceph-mon@$STEP_HOST.service"
}

if [[ -e $own ]]; then
  [[ $(ceph-authtool --name mon. --print-key "$own") == "$(secret ceph-mon)" ]] || change "key of the monitor" new_monitor_key
  units_up "ceph-mon@$STEP_HOST.service" /etc/ceph/ceph.conf
  wait_for 180 "Ceph's monitors in quorum" as_monitor quorum_status
  if [[ $(as_monitor auth print-key client.admin) != "$(secret ceph-admin)" ]]; then
    sed '/^\[mon.\]/,/^$/d' "$planned" >"$STEP_DIR/users"
    change "keys of all users" as_monitor auth import -i "$STEP_DIR/users"
  fi
fi
