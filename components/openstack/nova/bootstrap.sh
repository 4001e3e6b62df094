# shellcheck shell=bash
# nova, bootstrap: three databases, their schemas and one cell. The first controller creates them for the whole cluster. The cell is
# stored as a template: each service fills in the addresses and passwords from its own file.

DATABASE='{scheme}://{username}:{password}@{hostname}/{path}?{query}'

transport() {
  local i brokers=
  for ((i = 1; i <= $(param brokers); i++)); do brokers+=",{username$i}:{password$i}@{hostname$i}:{port$i}"; done
  # Nova numbers the brokers only if there are several.
  (($(param brokers) > 1)) || brokers=${brokers//1/}
  echo "{scheme}://${brokers#,}/"
}

manage() {
  retry_transient_sql as nova nova-manage "$@" || fail "expected \`nova-manage $1 $2\` to succeed, got an error. Fix: see the log"
}

bootstrap_nova() {
  local uuid cell=(--name cell1 --database_connection "$DATABASE" --transport-url "$(transport)")
  manage_schema manage api_db sync
  manage cell_v2 map_cell0 --database_connection "${DATABASE/\{path\}/nova_cell0}"
  manage_schema manage db sync
  uuid=$(sql_latest "SELECT uuid FROM nova_api.cell_mappings WHERE name = 'cell1'")
  if [[ -z $uuid ]]; then
    manage cell_v2 create_cell "${cell[@]}"
  else
    manage cell_v2 update_cell --cell_uuid "$uuid" "${cell[@]}"
  fi
}

database_ready nova nova-db nova nova_api nova_cell0
bootstrapped "$(param release) $(transport)" bootstrap_nova nova nova_api nova_cell0
