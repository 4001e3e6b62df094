# shellcheck shell=bash
# bootstrap, of any service with a database of its name: account, database and schema. The first controller creates them for the
# whole cluster.

create_schema() {
  local account command commands
  account=$(param account)
  mapfile -t commands < <(param schema)
  for command in "${commands[@]}"; do
    # shellcheck disable=SC2086 # words
    manage_schema retry_transient_sql as "$account" $command ||
      fail "expected \`$command\` to create the schema of $STEP_SERVICE, got an error. Fix: see the log, then run \`./cloud up\` again"
  done
}

database_ready "$STEP_SERVICE" "$STEP_SERVICE-db"
bootstrapped "$(param release)" create_schema "$STEP_SERVICE"
