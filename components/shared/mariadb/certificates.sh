# shellcheck shell=bash
# mariadb, start: new connections of clients and of Galera get the newest certificate.

mapfile -t certificates < <(param certificates)

read_certificates() { sql "FLUSH LOCAL SSL"; }
reloaded mariadb-certificate read_certificates "${certificates[@]}"
