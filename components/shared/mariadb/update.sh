# shellcheck shell=bash
# mariadb, update: Debian's start script would upgrade the system tables, but Pacemaker doesn't call it. Each member has its own.

after_update() {
  # Pacemaker has started the server. It is not the writer, so no client notices this.
  systemctl restart galera-check.service
}

finish_update() { mariadb-upgrade --skip-write-binlog --upgrade-system-tables --silent; }
