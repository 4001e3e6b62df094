# shellcheck shell=bash
# nova, depart: Nova lists no daemon of the controller that has left. Their old version would also hold up the next upgrade.

for database in nova nova_cell0; do
  retry_transient_sql sql "UPDATE $database.services SET deleted = id, deleted_at = UTC_TIMESTAMP()
    WHERE deleted = 0 AND host = '$(param host)' AND \`binary\` <> 'nova-compute'"
done
