# shellcheck shell=bash
# capacity, start: an account that only reads where servers are, and the names of projects and users.

reader_ready() {
  local grants
  grants=$(printf "GRANT SELECT ON %s TO capacity@'%%';" {nova,nova_api,nova_cell0,placement}.\* keystone.{local_user,project,project_tag})
  { has_passwords capacity capacity-db placement && [[ $(sql "SHOW GRANTS FOR capacity@'%'" | grep -c '^GRANT SELECT') == 7 ]]; } ||
    change "account capacity" retry_transient_sql sql \
      "CREATE USER IF NOT EXISTS capacity@'%'; ALTER USER capacity@'%' IDENTIFIED $(passwords capacity-db); $grants"
}

! checking || sql "SELECT 1" >/dev/null 2>&1 || fail "cannot check the account capacity: MariaDB does not answer on $STEP_HOST"
with_cluster_lock database-capacity reader_ready
