# shellcheck shell=bash
# ceph: all monitors were lost with the controllers. A backup's maps are too old for the OSDs, so the maps come from the OSDs, and only
# keys and settings from the backup.

RESTORED=$STEP_STATE/restore

# offers TAG: a line `EPOCH HOST ID` for each monitor's database in the repository, the one with the newest maps last.
offers() {
  openstack-ha-restic snapshots --json --tag "$1" | jq -r '.[] | "\(.paths[0][1:] | sub("-"; " ")) \(.id)"' | sort -n
}

all_offered() {
  local found name
  found=$(offers "$1")
  for name in "${MONITORS[@]%% *}"; do
    # The witness has no OSDs.
    [[ $found == *" $name "* || $(param hosts | cut -d ' ' -f 1 | grep -cxF "$name") == 0 ]] || {
      echo "none from $name"
      return 1
    }
  done
}

# recover_together FSID [DEVICE...]: each host builds a monitor's database from its own OSDs. All have to start with the same one, and
# the hosts can't log in to each other, so they exchange them through the backups' repository. Those of other storage hosts are there already.
recover_together() {
  local tag epoch=0 name id
  tag=$(<"$RESTORED/all-monitors")
  make_store "$@"
  (($# == 1)) || epoch=$(newest_epoch)
  [[ $(offers "$tag") == *" $STEP_HOST "* ]] ||
    openstack-ha-restic backup --quiet --tag "$tag" --stdin-filename "$epoch-$STEP_HOST" --stdin-from-command -- tar -c -C "$MONITOR_DATA" store.db
  wait_for "$START_SECONDS" "the maps of all storage hosts" all_offered "$tag"
  read -r epoch name id < <(offers "$tag" | tail -n 1)
  rm -r "$MONITOR_DATA/store.db"
  openstack-ha-restic dump "$id" "/$epoch-$name" | tar -x -C "$MONITOR_DATA"
  finish_monitor
}

# Daemons get new keys, and the plan's users have theirs. This is for shares, and for what an operator has added.
load_settings() {
  local entry known
  [[ -d $RESTORED/ceph ]] || return 0
  known=$(ceph auth ls --format json | jq -r '.auth_dump[].entity')
  KNOWN=$known awk '/^\[/ { name = substr($0, 2, length($0) - 2); wanted = name ~ /^client\./ && !index("\n" ENVIRON["KNOWN"] "\n", "\n" name "\n") } wanted' \
    "$RESTORED/ceph/keyring" >"$STEP_DIR/keyring"
  [[ ! -s $STEP_DIR/keyring ]] || ceph auth import -i "$STEP_DIR/keyring"
  while IFS= read -r entry; do
    jq -j .value <<<"$entry" >"$STEP_DIR/value"
    ceph config-key set "$(jq -r .key <<<"$entry")" -i "$STEP_DIR/value"
  done < <(jq -c 'to_entries[] | select((.key | test("^(config-history|device|mgr/crash)/")) or (.value | startswith("<<< binary")) | not)' "$RESTORED/ceph/config-keys.json")
  # The settings are among those keys. Monitors read them again at any change.
  ceph config set client.openstack-ha debug_ms 1
  ceph config rm client.openstack-ha debug_ms
}
