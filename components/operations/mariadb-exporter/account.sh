# shellcheck shell=bash
# mariadb-exporter, start: an account without a password and without rights. Status and variables need none.

found=$(sql "SELECT COUNT(*) FROM mysql.global_priv WHERE user = 'prometheus' AND host = 'localhost'")
((found)) || change "account prometheus" retry_transient_sql sql "CREATE USER IF NOT EXISTS prometheus@localhost IDENTIFIED VIA unix_socket WITH MAX_USER_CONNECTIONS 10"
