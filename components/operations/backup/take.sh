# shellcheck shell=bash disable=SC2154
# backup, hourly: one stream with all databases and the services' other parts. If the stream fails, restic keeps no snapshot.

# By Keystone, which switches first. The planned release would be wrong for the backup before an upgrade.
running_release() {
  grep -oP "$(param environments)/\K[\d.]+" "$(command -v keystone-manage)" || { (($? == 1)) && param debians_release; }
}

take() {
  local table release
  each_part save
  release=$(running_release) || lacking+=" release"
  for table in $(param tables); do sql "SELECT '$table', COUNT(*) FROM $table"; done >"$STEP_DIR/rows"
  jq -Rn --argjson begun "$BEGUN" '{format: 1, $begun, rows: [inputs | split("\t") | {(.[0]): .[1] | tonumber}] | add}' "$STEP_DIR/rows" >"$PARTS/manifest.json"
  # Of a controller that died during its job.
  openstack-ha-restic unlock --quiet
  # Otherwise this member's busy disk would slow down the writes of all. The unit ends it.
  sql "SET GLOBAL wsrep_desync = ON"
  cd "$WORK" || return
  tar -c -f openstack-ha.tar -C "$PARTS" .
  openstack-ha-restic backup --quiet ${release:+--tag "$(param release_tag)$release"} --stdin-filename "$(param file)" --stdin-from-command -- \
    sh -c 'mbstream -c openstack-ha.tar && mariadb-backup --backup --user=root --galera-info --stream=mbstream --target-dir=.'
  [[ -z $lacking ]] || fail "it has the databases, but lacks:$lacking"
}

run_job backup take
