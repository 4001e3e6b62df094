# shellcheck shell=bash
# mariadb, depart: this host has no copy of the databases. It has the empty ones of a new host, which Pacemaker's agent needs to join.

! pgrep --exact mariadbd >/dev/null || fail "expected Pacemaker to have stopped MariaDB on $STEP_HOST, got it running. Fix: reboot the host"
new_databases() {
  emptied /var/lib/mysql
  mariadb-install-db --user=mysql --skip-test-db --rpm >/dev/null
}
[[ -d /var/lib/mysql/mysql && ! -e /var/lib/mysql/grastate.dat ]] || change "deleted the databases" new_databases
rm -f "$STEP_STATE/started/mariadb"
