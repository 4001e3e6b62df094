# shellcheck shell=bash
# mariadb, update: Debian's start script would upgrade the system tables, but Pacemaker doesn't call it. Each member has its own.

finish_update() { mariadb-upgrade --skip-write-binlog --upgrade-system-tables --silent; }
