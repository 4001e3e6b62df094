# shellcheck shell=bash disable=SC2154,SC2086
# release: one service's check, expand, revert or contract. Commands are split into words.

# run_commands [VARIABLE=VALUE...]
run_commands() {
  local command commands
  mapfile -t commands < <(param commands)
  for command in "${commands[@]}"; do
    retry_transient_sql as "$STEP_SERVICE" "$@" $command ||
      fail "expected \`$command\` to succeed, got an error. Fix: see the log, then run ./cloud up again"
  done
}

# failed_checks: reads the table of an upgrade check, and prints the failures that count.
failed_checks() {
  jq --raw-input --slurp --raw-output --arg obsolete "$(param obsolete)" '
    ($obsolete | split("\n") | map("Check: \(.)")) as $obsolete
    | [splits("[+]-+[+]") | gsub("[|\\s]+"; " ") | ltrimstr(" ") | rtrimstr(" ")]
    | map(select(contains("Result: Failure") and (split(" Result: ")[0] | IN($obsolete[]) | not)))
    | join(" ")'
}

stage_check() {
  local check said status=0
  # This record stays: see `manage_schema`.
  record "$STEP_SERVICE" begun
  forget "service = '$STEP_SERVICE' AND stage = 'revert'"
  run_commands
  check=$(param check)
  [[ -n $check ]] || return 0
  said=$(as "$STEP_SERVICE" $check 2>&1) || status=$?
  echo "$said"
  # 1 is a warning, but also a crash of Python. 2 is a failed check.
  if ((status == 2)) && [[ $said == *"Result: Failure"* ]]; then
    said=$(failed_checks <<<"$said")
    [[ -n $said ]] || return 0
  elif ((status < 2)) && [[ $said == *"Result: "* ]]; then
    return 0
  else
    said=$(tail -n 1 <<<"$said")
  fi
  fail "expected the upgrade check of $target to pass, got: ${said%.}. Fix: correct that, or set release back"
}

stage_expand() {
  local variables
  mapfile -t variables < <(param variables)
  run_commands "${variables[@]}"
}

stage_revert() {
  forget "stage = 'backup' OR (service = '$STEP_SERVICE' AND stage IN ('check', 'expand'))"
  if declare -F revert >/dev/null; then revert; fi
}

stage_contract() { stage_expand; }

once "$STEP_SERVICE" "$(param stage)" "stage_$(param stage)"
