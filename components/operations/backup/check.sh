# shellcheck shell=bash disable=SC2154
# backup, nightly: a throw-away server starts from the newest backup, and has what the cloud had then. Only then are old backups removed.

socket=$WORK/data/socket
restored() { sql "$1" --socket="$socket"; }

start_server() {
  local size free
  size=$(du -sk --exclude galera.cache /var/lib/mysql/ | cut -f1) free=$(df --output=avail "$WORK" | tail -n 1)
  ((free > 2 * size)) || fail "expected $((size / 512)) MiB free in $STEP_STATE, got $((free / 1024))"
  mkdir -m 700 "$WORK/data"
  openstack-ha-restic dump --no-cache --path "/$(param file)" latest "/$(param file)" | mbstream -x -C "$WORK/data"
  tar -x -f "$WORK/data/openstack-ha.tar" -C "$PARTS"
  rm "$WORK/data/openstack-ha.tar"
  mariadb-backup --prepare --target-dir="$WORK/data"
  chmod 711 "$WORK"
  chown -R mysql: "$WORK/data"
  mariadbd --no-defaults --user=mysql --datadir="$WORK/data" --socket="$socket" --skip-networking &
  # shellcheck disable=SC2064 # this process
  trap "kill -KILL $!" EXIT
  wait_for "$START_SECONDS" "the throw-away server" restored "SELECT 1"
}

compare() {
  local table noted found
  found=$(mariadb-check --socket="$socket" --all-databases --silent | sed -n '/^error/I{x;G;p};h')
  [[ -z $found ]] || fail "expected sound tables in the backup, got $found"
  # The last write before the backup.
  [[ $(restored "SELECT begun FROM openstack_ha.backups WHERE kind = 'backup'") == "$(jq .begun "$PARTS/manifest.json")" ]] ||
    fail "expected the backup to have all that was written before it, got an older database"
  while read -r table noted; do
    found=$(restored "SELECT COUNT(*) FROM $table")
    # Users delete things during a backup.
    ((10 * found >= 9 * noted - 100)) || fail "expected about $noted rows of $table in the backup, got $found"
  done < <(jq -r '.rows | to_entries[] | "\(.key) \(.value)"' "$PARTS/manifest.json")
}

check() {
  openstack-ha-restic unlock --quiet
  start_server
  compare
  each_part check_saved
  [[ -z $lacking ]] || fail "the backup has sound databases, but lacks:$lacking"
  openstack-ha-restic check --quiet --read-data-subset=2%
  openstack-ha-restic forget --quiet --prune --keep-within 2d --keep-daily "$(param keep_days)" --keep-weekly "$(param keep_weeks)"
}

run_job check check
