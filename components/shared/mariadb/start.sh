# shellcheck shell=bash
# mariadb, start: Pacemaker has started it here, it is synced, and it runs with its newest configuration. A node restarts only while all
# of them are synced, one at a time.

conf=/etc/mysql/mariadb.conf.d/90-openstack-ha.cnf
mapfile -t members < <(param members)

# A restart would interrupt a copy of the database to or from a member.
all_synced() {
  local size url found
  size=$(sql "SHOW STATUS LIKE 'wsrep_cluster_size'" | cut -f2)
  # The witness's arbitrator is one more.
  ((${size:-0} >= ${#members[@]})) || {
    echo "Galera has $size of ${#members[@]} members"
    return 1
  }
  for url in "${members[@]}"; do
    found=$(curl --silent --max-time 3 "$url") || true
    [[ $found == Synced ]] || {
      echo "Galera at $url: ${found:-no answer}"
      return 1
    }
  done
  verify
}

restart_galera() {
  wait_for 120 "all Galera nodes synced before this one restarts" all_synced
  # Pacemaker bans Galera from this host meanwhile. Should the host die now, the ban ends by itself.
  crm_resource --restart --resource galera-clone --node "$STEP_HOST" --timeout "$((240 * TIME_FACTOR))s" \
    --lifetime "PT$((10 * TIME_FACTOR))M" >/dev/null ||
    fail "expected Pacemaker to restart Galera on $STEP_HOST, got an error. Fix: see \`pcs status\` there"
}

# Only a copy of the whole database may take long. If this step ends before the copy, Pacemaker's agent still waits for it.
copying() { pgrep '^wsrep_sst' >/dev/null; }
verify_or_copying() { verify || copying; }
verify_or_copied() { verify || ! copying; }
joined() {
  wait_for "$START_SECONDS" "Galera started by Pacemaker on $STEP_HOST" verify_or_copying
  wait_for "$(param copy_seconds)" "the database copied to $STEP_HOST" verify_or_copied
  wait_for "$START_SECONDS" "Galera synced on $STEP_HOST" verify
}
checking || joined

# Running members know each other. Pacemaker's agent passes the list to one that starts.
started=$STEP_STATE/started/mariadb
now=$({ grep -v '^wsrep_cluster_address ' "$conf" 2>/dev/null || true; } | sha256sum | cut -d' ' -f1)
if [[ -e $started && $(<"$started") != "$now" ]]; then
  change "restarted mariadb" with_restart_lock restart_galera
fi
checking || write_state started/mariadb <<<"$now"

# changed_options: name, running and planned value of each option that somebody has changed in the running server. MariaDB itself reads
# the plan's file for this. Galera's options are variables of the server too, in seconds and bytes.
changed_options() {
  mariadbd --defaults-file="$conf" --help --verbose >"$STEP_DIR/planned" 2>/dev/null
  sql "SELECT LOWER(variable_name), global_value FROM information_schema.system_variables" >"$STEP_DIR/running"
  awk '
    function compare(name, planned) {
      if (!(name in running)) return
      if (planned == "TRUE") planned = "ON"
      if (planned == "FALSE") planned = "OFF"
      if (planned ~ number && running[name] ~ number ? planned + 0 != running[name] + 0 : tolower(planned) != tolower(running[name]))
        print name, running[name], planned
    }
    BEGIN { OFS = "\t"; number = "^[0-9]+([.][0-9]+)?$" }
    FNR == 1 { file++ }
    { name = $1; value = $0; sub(/^[^ \t]+[ \t]+/, "", value) }
    file == 1 && $2 == "=" { in_plan[name] }
    file == 2 { running[name] = value }
    # Indented lines are the manual.
    file == 3 && /^[a-z]/ {
      gsub("-", "_", name)
      if (!(name in in_plan)) next
      # The agent passes the first, the second is hidden, and the third is listed twice.
      if (name ~ /^wsrep_(cluster_address|sst_auth|provider)$/) next
      if (name != "wsrep_provider_options") { compare(name, value); next }
      for (i = split(value, options, "; "); i > 0; i--) {
        split(options[i], option, "=")
        gsub("[.]", "_", option[1])
        if (option[2] ~ /^PT.*S$/) option[2] = substr(option[2], 3, length(option[2]) - 3)
        if (option[2] ~ /^[0-9]+M$/) option[2] = option[2] * 1048576
        compare("wsrep_provider_" option[1], option[2])
      }
    }' "$conf" "$STEP_DIR/running" "$STEP_DIR/planned"
}

restart=no
set_option() {
  local value=$2
  [[ $value =~ ^[0-9.]+$ ]] || value="'$value'"
  # Some can only be set at the start.
  sql "SET GLOBAL $1 = $value" || restart=yes
}
while IFS=$'\t' read -r name found planned; do
  change "$name $found to $planned" set_option "$name" "$planned"
done < <(changed_options)
[[ $restart == no ]] || change "restarted mariadb" with_restart_lock restart_galera

verified "$START_SECONDS"
