# shellcheck shell=bash disable=SC2154,SC2086
# release: one service's check, expand, revert or contract. Commands are split into words.

run_commands() {
  local command commands
  mapfile -t commands < <(param commands)
  for command in "${commands[@]}"; do
    retry_transient_sql as "$STEP_SERVICE" $command ||
      fail "expected \`$command\` to succeed, got an error. Fix: see the log, then run ./cloud up again"
  done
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
  # 1 is a warning, but also a crash of Python.
  if ((status > 1)) || [[ $said != *"Result: "* ]]; then
    said=$(grep -B 1 -A 4 'Result: Failure' <<<"$said" || tail -n 1 <<<"$said")
    fail "expected the upgrade check of $target to pass, got: $(tr -s '|+\n -' ' ' <<<"$said"). Fix: correct that, or set release back"
  fi
}

stage_expand() { run_commands; }

stage_revert() {
  forget "stage = 'backup' OR (service = '$STEP_SERVICE' AND stage IN ('check', 'expand'))"
  if declare -F revert >/dev/null; then revert; fi
}

stage_contract() { run_commands; }

once "$STEP_SERVICE" "$(param stage)" "stage_$(param stage)"
