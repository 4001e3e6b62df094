# shellcheck shell=bash
# restore, bootstrap: MariaDB's folder has the backup, on each controller, so it doesn't matter which one Pacemaker starts first. The
# steps of OVN and Ceph find their parts in $STEP_STATE/restore.

data=/var/lib/mysql
parts=$STEP_STATE/restore

load() {
  [[ ! -e $data/grastate.dat ]] ||
    fail "expected $STEP_HOST to be reinstalled, got a member of Galera in $data. Its data is untouched. Fix: reinstall the host, or remove backup.restore"
  # Before the first record arrives. HAProxy reads the word, and starts later.
  [[ $(param has_servers) == false ]] || echo closed >"$(param closed)"
  # What the package has created, or an interrupted run.
  find "$data/" -mindepth 1 -maxdepth 1 ! -name 'debian-*.flag' ! -name lost+found -exec rm -r {} +
  rm -rf "$parts"
  openstack-ha-restic dump --no-lock "$(param id)" "/$(param file)" | mbstream -x -C "$data"
  mkdir -m 700 "$parts"
  tar -x -f "$data/openstack-ha.tar" -C "$parts"
  rm "$data/openstack-ha.tar"
  [[ $(jq .format "$parts/manifest.json") == 1 ]] || fail "expected a backup of format 1, got another. Fix: use the version of this program that made it"
  mariadb-backup --prepare --target-dir="$data"
  chown -R mysql: "$data/"
  [[ $(param all_monitors) == false ]] || param tag >"$parts/all-monitors"
  sync --file-system "$data" "$parts"
  param tag | write_state started/restore
}

# For the drop-in that makes nova-compute wait for the repair.
[[ $(param controller) == true ]] || checking || systemctl daemon-reload
[[ $(param controller) == false ]] || is_noted restore "$(param tag)" || change "databases from the backup" load
