# shellcheck shell=bash
# The database: queries, accounts, and what a service does once for the whole cluster.

# sql STATEMENTS [OPTION...]: on this host's Galera node, as its root account (over the socket, no password).
# TLS adds nothing on the socket, and on a busy host its handshake can outlast the server's 10 s.
sql() {
  mariadb --skip-ssl --batch --skip-column-names --skip-print-query-on-error --connect-timeout=$((5 * TIME_FACTOR)) "${@:2}" <<<"$1"
}

# retry_transient_sql COMMAND...: one that writes to the database and may run twice. Galera rolls back (1213) what collides with a
# schema change of another host. While a schema changes, all others wait, and a busy machine may cut them off: lost connections
# (2006, 2013), lock timeouts (1205). Behind the virtual IP a member may not have the new account or database yet (1044, 1045, 1049).
retry_transient_sql() {
  local log=$STEP_DIR/sql-output
  for _ in {1..10}; do
    if "$@" >"$log" 2>&1; then
      cat "$log"
      return
    fi
    grep -qE 'ERROR (1205|1213|2006|2013) |\((1044|1045|1049|1205|1213|2006|2013), ' "$log" || break
    sleep "0.$((RANDOM % 9 + 1))"
  done
  cat "$log" >&2
  return 1
}

# sql_latest QUERY: waits until this node has all that any member committed, such as what the last holder of a lock wrote.
sql_latest() { retry_transient_sql sql "SET SESSION wsrep_sync_wait = 1; $1"; }

# database_ready NAME SECRET [DATABASE...]: an account with the plan's password, and its databases. Default: one of the same name.
database_ready() { with_cluster_lock "database-$1" ensure_database "$@"; }

ensure_database() {
  local account=$1 secret=$2 name grants=
  shift 2
  (($#)) || set -- "$account"
  ! checking || sql "SELECT 1" >/dev/null 2>&1 ||
    fail "cannot check the database of $account: MariaDB does not answer on $STEP_HOST"
  for name in "$@"; do
    grants+="GRANT ALL ON \`$name\`.* TO '$account'@'%';"
    if [[ $(sql_latest "SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name = '$name'") != 1 ]]; then
      change "database $name" retry_transient_sql sql "CREATE DATABASE IF NOT EXISTS \`$name\` CHARACTER SET utf8mb4"
    fi
  done
  for name in "$@"; do
    has_passwords "$account" "$secret" "$name" || {
      change "account $account" retry_transient_sql sql \
        "CREATE USER IF NOT EXISTS '$account'@'%'; ALTER USER '$account'@'%' IDENTIFIED $(passwords "$secret"); $grants"
      return
    }
  done
}

# passwords SECRET: while the cloud moves to a new seed, an account has two.
passwords() {
  local by="mysql_native_password USING PASSWORD"
  if has_secret "other-$1"; then echo "VIA $by('$(secret "$1")') OR $by('$(secret "other-$1")')"; else echo "BY '$(secret "$1")'"; fi
}

# has_passwords ACCOUNT SECRET DATABASE: those, and no other.
has_passwords() {
  can_log_in "$@" || return 1
  if has_secret "other-$2"; then
    can_log_in "$1" "other-$2" "$3"
  else
    [[ $(sql "SHOW CREATE USER '$1'@'%'") != *" OR "* ]]
  fi
}

can_log_in() {
  printf '[client]\nuser=%s\npassword=%s\n' "$1" "$(secret "$2")" >"$STEP_DIR/login.cnf"
  mariadb --defaults-file="$STEP_DIR/login.cnf" --socket /run/mysqld/mysqld.sock -e 'SELECT 1' "$3" >/dev/null 2>&1
}

# bootstrapped FINGERPRINT FUNCTION DATABASE...: run FUNCTION once for the whole cluster, and again when FINGERPRINT changes. The
# database itself records it, so that record and schema are restored together.
bootstrapped() { with_cluster_lock "bootstrap-$STEP_SERVICE" ensure_bootstrapped "$@"; }

# This table marks a database whose first schema is not complete. It is created only in an empty database, so a database that has
# it holds no user's data.
UNFINISHED=openstack_ha_unfinished

ensure_bootstrapped() {
  local fingerprint function=$2 found name
  fingerprint=$(sha256sum <<<"$1" | cut -d' ' -f1)
  shift 2
  found=$(sql_latest "SELECT fingerprint FROM openstack_ha.bootstraps WHERE service = '$STEP_SERVICE'" 2>"$STEP_DIR/sql-error") ||
    # Without the database or the table, no bootstrap has ended. After any other error we don't know, and must not empty a database.
    grep -qE '^ERROR (1049|1146) ' "$STEP_DIR/sql-error" ||
    fail "cannot read whether $STEP_SERVICE is bootstrapped from MariaDB on $STEP_HOST: $(tail -n 1 "$STEP_DIR/sql-error")"
  [[ $found != "$fingerprint" ]] || return 0
  # Once a bootstrap has ended, the databases are in use.
  if ! checking && [[ -z $found ]]; then
    for name in "$@"; do prepare_first_schema "$name"; done
  fi
  change "bootstrapped $STEP_SERVICE" "$function"
  if ! checking; then
    for name in "$@"; do retry_transient_sql sql "DROP TABLE IF EXISTS \`$name\`.$UNFINISHED"; done
    retry_transient_sql sql "CREATE DATABASE IF NOT EXISTS openstack_ha;
      CREATE TABLE IF NOT EXISTS openstack_ha.bootstraps (service VARCHAR(64) PRIMARY KEY, fingerprint CHAR(64) NOT NULL);
      REPLACE INTO openstack_ha.bootstraps VALUES ('$STEP_SERVICE', '$fingerprint')"
  fi
}

# prepare_first_schema DATABASE: mark an empty database, and empty a marked one, because MariaDB cannot roll back half a
# migration. A database with other tables may have been restored, and stays as it is.
prepare_first_schema() {
  local state copy mark="CREATE TABLE IF NOT EXISTS \`$1\`.$UNFINISHED (id INT PRIMARY KEY) COMMENT 'openstack-ha drops this database at the next bootstrap. Drop this table to keep it.'"
  state=$(sql_latest "SELECT CASE WHEN COUNT(*) = 0 THEN 'empty' WHEN SUM(table_name = '$UNFINISHED') > 0 THEN 'unfinished' ELSE 'used' END
    FROM information_schema.tables WHERE table_schema = '$1'")
  case $state in
    empty) retry_transient_sql sql "$mark" ;;
    unfinished)
      # Somebody may have restored a backup into it since.
      copy=$STEP_STATE/dropped/$1-$(date +%Y%m%dT%H%M%S).sql
      (umask 077 && mkdir -p "${copy%/*}" && mariadb-dump --single-transaction "$1" >"$copy") ||
        fail "expected a copy of $1 before it is emptied, got an error from mariadb-dump on $STEP_HOST. Fix: see the log"
      retry_transient_sql sql "DROP DATABASE IF EXISTS \`$1\`; CREATE DATABASE \`$1\` CHARACTER SET utf8mb4; $mark"
      changed "emptied $1, whose schema was half made (copy: $copy)"
      ;;
  esac
}

# upgrade_records CONDITION: how many stages of an upgrade are recorded (components/operations/release/once.sh).
upgrade_records() {
  sql_latest "SELECT COUNT(*) FROM openstack_ha.upgrades WHERE $1" 2>"$STEP_DIR/sql-error" && return
  grep -qE '^ERROR (1049|1146) ' "$STEP_DIR/sql-error" ||
    fail "cannot read the record of upgrades from MariaDB on $STEP_HOST: $(tail -n 1 "$STEP_DIR/sql-error")"
  echo 0
}

# manage_schema COMMAND...: not after an upgrade has begun, whose steps then look after the schema. The new release's command would end
# the way back, and the old one's fails on the new schema.
manage_schema() {
  local found
  found=$(upgrade_records "service = '$STEP_SERVICE'") || exit
  ((found > 0)) || "$@"
}
