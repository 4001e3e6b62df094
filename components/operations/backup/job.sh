# shellcheck shell=bash
# backup: what both jobs share. Their timers run on all controllers, and their results are in the database.

WORK=$STEP_STATE/backup
# What a backup has besides the files of MariaDB.
PARTS=$WORK/parts
BEGUN=$EPOCHSECONDS

# The last member of Galera that takes no writes. One whose own database is down leaves the work to the others.
is_chosen() {
  [[ $(sql "SELECT node_name FROM mysql.wsrep_cluster_members
    ORDER BY BINARY node_name IN (SELECT name FROM openstack_ha.writer), node_name DESC LIMIT 1") == "$STEP_HOST" ]]
}

# each_part FUNCTION: of each service's backup.sh, with that service's folder. A part that fails is left out, and named in `lacking`:
# the databases need their backup also while Ceph is down.
each_part() {
  local script name
  lacking=
  for script in $(param parts); do
    name=$(basename "${script%/*}")
    mkdir -p "$PARTS/$name"
    # In the background, because `set -e` doesn't count before `||`.
    # shellcheck disable=SC1090
    (. "$script" && "$1" "$PARTS/$name") &
    wait $! || { rm -r "${PARTS:?}/$name" && lacking+=" $name"; }
  done
}

# run_job KIND FUNCTION
run_job() {
  local status reason
  # This controller died during a job. Elsewhere, restic would respect that lock for half an hour.
  if [[ -e $WORK ]] && openstack-ha-restic unlock --quiet; then rm -rf "$WORK"; fi
  is_chosen || exit 0
  note() { retry_transient_sql sql "UPDATE openstack_ha.backups SET $2 WHERE kind = '$1'"; }
  note "$1" "begun = $BEGUN"
  rm -rf "$WORK"
  install -d -m 700 "$WORK" "$PARTS"
  set +e
  (
    set -e
    "$2"
  ) &>"$STEP_DIR/log"
  status=$?
  set -e
  rm -rf "$WORK"
  if ((status == 0)); then
    note "$1" "good = $BEGUN, error = NULL"
    changed "$1"
    return
  fi
  tail -n 40 "$STEP_DIR/log"
  reason=$(<"$STEP_DIR/error")
  reason=${reason:-$(grep -m 1 '^Fatal' "$STEP_DIR/log" || tail -n 1 "$STEP_DIR/log")}
  reason=${reason%.}
  note "$1" "error = FROM_BASE64('$(printf 'on %s: %s' "$STEP_HOST" "${reason:0:300}" | base64 -w 0)')"
  fail "$reason"
}
