# shellcheck shell=bash
# ceph-mds, start: this host's metadata server runs, and the file system exists.

ceph() { timeout 30 ceph "$@" </dev/null; }
with_restart_lock() { with_ceph_lock restart with_cluster_lock restart "$@"; }
ready() { verify; }

# shellcheck source=../ceph/osds.sh
. /usr/local/lib/openstack-ha/ceph/osds.sh

unit=ceph-mds@$STEP_HOST.service
folder=/var/lib/ceph/mds/ceph-$STEP_HOST

make_key() {
  systemctl stop "$unit"
  install -d -o ceph -g ceph -m 750 "$folder"
  ceph auth get-or-create "mds.$STEP_HOST" mon 'profile mds' mgr 'profile mds' osd 'allow rw tag cephfs *=*' mds allow |
    write_as ceph "$folder/keyring"
}

has_key() {
  if [[ -v PARAMS[restored] ]]; then has_known_key "mds.$STEP_HOST" "$folder/keyring"; else [[ -s $folder/keyring ]]; fi
}

# Monitors that a restore has rebuilt know no file system. For one that exists, this does nothing.
recover() {
  ceph fs new "$(param file_system)" "${pools[@]}" --force --recover
  ceph fs set "$(param file_system)" joinable true
}

if [[ $(param leaves) == true ]]; then
  ! systemctl is-active --quiet "$unit" || change "stopped $unit" systemctl disable --quiet --now "$unit"
else
  has_key || change "key of mds.$STEP_HOST" make_key
  units_up "ceph-mds.target $unit" /etc/ceph/ceph.conf
  mapfile -t pools < <(param pools)
  ! grep -qsF "\"fs_name\":\"$(param file_system)\"" "$STEP_STATE/restore/ceph/file-systems.json" || change "file system from its pools" recover
  # Ceph refuses pools that have the data of an earlier one.
  ceph fs get "$(param file_system)" &>/dev/null || change "file system" ceph fs new "$(param file_system)" "${pools[@]}"
  units_running "$unit" /etc/ceph/ceph.conf
fi
verified "$START_SECONDS"
