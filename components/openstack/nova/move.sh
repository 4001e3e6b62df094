# shellcheck shell=bash
# nova, drain and evacuate, and each command that moves servers: runs move_servers.py. That comes with the document, because an update
# empties hosts before any step has brought new files.

[[ $(param verb) == enable || ! -e $(param closed) ]] ||
  fail "expected records that agree with the hosts before a server moves, got those of a backup. Fix: ./cloud restore --repair"

param program >"$STEP_DIR/move_servers.py"
options=() lines=$STEP_DIR/changes
if checking; then options=(--check) lines=$STEP_DIR/differences; fi
/usr/bin/python3 "$STEP_DIR/move_servers.py" "$STEP_DIR/params.json" "$(secret_file nova)" "${options[@]}" >>"$lines" 2>"$STEP_DIR/said" || {
  cat "$lines" "$STEP_DIR/said"
  fail "$(tail -n 1 "$STEP_DIR/said")"
}
