# shellcheck shell=bash
# ovn, depart: this host has no copy of OVN's databases.

for database in /var/lib/ovn/ovn{nb,sb}_db.db; do
  [[ ! -e $database ]] || change "deleted $database" rm "$database"
done
