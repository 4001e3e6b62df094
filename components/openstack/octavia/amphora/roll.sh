# shellcheck shell=bash
# amphora, verify: all amphorae have the newest settings, and were built by the newest recipe. One controller sees to that.

programs=$(param programs)
# 0.5.0 started the worker with it.
[[ ! -e $programs/amphora_worker.py ]] || change "removed amphora_worker.py" rm "$programs/amphora_worker.py"
[[ $(param is_first) == true ]] || exit 0

# since WHAT TEXT: when the cloud began to use that text. Nothing if it uses another one.
since() {
  sql_latest "SELECT since FROM openstack_ha.amphorae WHERE what = '$1' AND digest = '$(digest "$2")'" 2>"$STEP_DIR/sql-error" ||
    grep -q '^ERROR 1146 ' "$STEP_DIR/sql-error" ||
    fail "cannot read the amphorae's record from MariaDB on $STEP_HOST: $(tail -n 1 "$STEP_DIR/sql-error")"
}
digest() { sha256sum <<<"$1" | cut -d ' ' -f 1; }

# record WHAT TEXT
record() {
  retry_transient_sql sql "CREATE TABLE IF NOT EXISTS openstack_ha.amphorae (what VARCHAR(16) PRIMARY KEY, digest CHAR(64) NOT NULL, since DATETIME NOT NULL);
    REPLACE INTO openstack_ha.amphorae VALUES ('$1', '$(digest "$2")', UTC_TIMESTAMP())"
}

roll() { as octavia "$programs/roll.py" "$@" 2> >(tee "$STEP_DIR/reason" >&2) || { wait $! && fail "$(tail -n 1 "$STEP_DIR/reason")"; }; }

send_settings() {
  roll settings
  record settings "$(param settings)"
}

began=$(since settings "$(param settings)")
[[ -n $began ]] || change "sent the settings to all amphorae" send_settings

recipe=$(<"$(param recipe)")
began=$(since recipe "$recipe")
[[ -n $began ]] || change "recorded the amphorae's recipe" record recipe "$recipe"
began=$(since recipe "$recipe")
older=$(sql "$(<"$programs/amphorae.sql") SELECT COUNT(*) FROM working WHERE oldest < '${began:-9999-01-01}'")
((older == 0)) || change "replaced the amphorae of $older load balancers" roll replace "$began" "$(param seconds)"
