# shellcheck shell=bash
# haproxy, start: Pacemaker runs it here, with the newest configuration. A reload hands over the listening sockets, so no
# connection is refused.

reload_haproxy() {
  systemctl reload haproxy.service || fail "expected haproxy to reload, got: $(unit_problem haproxy.service)"
}
admin() { socat -t 2 - UNIX-CONNECT:/run/haproxy/admin.sock <<<"$1"; }

checking || wait_for "$START_SECONDS" "haproxy started by Pacemaker on $STEP_HOST" units_active haproxy.service
checking || reload_units haproxy.service
mapfile -t files < <(param files)
reloaded haproxy.service reload_haproxy "${files[@]}"

# After a reload the former worker may answer for a moment: all of its frontends are stopped.
read_state() {
  admin "show info; show stat" >"$STEP_DIR/stat" 2>/dev/null || true
  grep -q '^Stopping: 0$' "$STEP_DIR/stat"
}

# What somebody disabled through the socket, as the command that enables it. A reload forgets it too.
disabled() {
  awk -F, '
    $2 == "FRONTEND" && $18 != "OPEN" { print "enable frontend " $1 }
    $2 != "FRONTEND" && $2 != "BACKEND" && $18 ~ /^(MAINT|DRAIN)/ { print "set server " $1 "/" $2 " state ready" }' "$STEP_DIR/stat"
}
enable() { [[ -z $(admin "$1" | tr -d '[:space:]') ]] || fail "expected haproxy to $1, got an error. Fix: systemctl reload haproxy"; }

# If it doesn't run at all, the check below reports it.
read_state || checking || wait_for "$START_SECONDS" "an answer of haproxy's new worker" read_state
while read -r command; do change "$command" enable "$command"; done < <(disabled)

verified "$START_SECONDS"
