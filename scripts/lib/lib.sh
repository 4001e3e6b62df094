# shellcheck shell=bash
# What every step's script may use. The runner (step.py) sources this file first, with set -euo pipefail.
#
# One rule makes check mode, drift and idempotence the same code: a script first looks at what is there, and does what is
# missing only through `change`, which in check mode notes it and does nothing.

# shellcheck source=time.sh
. "${BASH_SOURCE[0]%/*}/time.sh"
# shellcheck source=api.sh
. "${BASH_SOURCE[0]%/*}/api.sh"
# shellcheck source=locks.sh
. "${BASH_SOURCE[0]%/*}/locks.sh"
# shellcheck source=packages.sh
. "${BASH_SOURCE[0]%/*}/packages.sh"
# shellcheck source=sql.sh
. "${BASH_SOURCE[0]%/*}/sql.sh"
# shellcheck source=units.sh
. "${BASH_SOURCE[0]%/*}/units.sh"

# read_params: all at once, because a script asks for dozens.
read_params() {
  declare -gA PARAMS=()
  eval "$(jq -r 'to_entries[] | "PARAMS[\(.key | @sh)]=\([.value] | flatten | map("\(.)\n") | join("") | @sh)"' "$STEP_DIR/params.json")"
}
read_params

# param KEY: a parameter of the step. Lists come one item a line.
param() {
  [[ -v PARAMS[$1] ]] || fail "parameter $1 is missing from the step's document"
  printf %s "${PARAMS[$1]}"
}

# secret_file NAME: path of a file that holds the secret. Only root can read it, and it is removed when the step ends.
secret_file() {
  local file=$STEP_DIR/secrets/$1
  [[ -e $file ]] || fail "secret $1 is not declared by this step"
  printf '%s\n' "$file"
}

# secret NAME: its value, for a pipe or a here-document. Never pass it as an argument of a command: the process list shows it.
secret() { cat "$(secret_file "$1")"; }

# has_secret NAME: the step declares it. It has other-NAME only while the cloud moves to a new seed.
has_secret() { [[ -e $STEP_DIR/secrets/$1 ]]; }

# fail MESSAGE: end the step. The operator sees this one line: what was expected, what was found, how to fix it.
fail() {
  printf '%s\n' "$*" >"$STEP_DIR/error"
  exit 1
}

# checking: check mode, where nothing may change.
checking() { [[ $STEP_MODE == check ]]; }
# baking: an image is being built, and no service manager runs.
baking() { [[ $STEP_MODE == bake ]]; }

# changed TEXT: add it to the step's line of changes.
changed() { printf '%s\n' "$*" >>"$STEP_DIR/changes"; }
# differs TEXT: report a difference from the plan (check mode).
differs() { printf '%s\n' "$*" >>"$STEP_DIR/differences"; }
# output TEXT: a line for the program, after the line of changes.
output() { printf '%s\n' "$*" >>"$STEP_DIR/facts"; }

# change TEXT COMMAND...: run the command and report TEXT as changed. In check mode only report TEXT as a difference.
change() {
  local text=$1
  shift
  if checking; then
    differs "$text"
    return 0
  fi
  "$@"
  changed "$text"
}

# wait_for SECONDS WHAT COMMAND...: poll until the command succeeds. If it doesn't, fail with WHAT and the command's last output.
# A check asks once. The pauses are 0.2 s, or ten times as long as the command takes, up to 5 s: in a lab 40 steps poll at once, on two
# cores.
wait_for() {
  local seconds=$(($1 * TIME_FACTOR)) what=$2 longest=$((5000000 * TIME_FACTOR)) end out started pause
  ! checking || seconds=0
  end=$((SECONDS + seconds))
  shift 2
  while started=${EPOCHREALTIME/[.,]/} && ! out=$("$@" 2>&1); do
    ((SECONDS < end)) || fail "expected ${what} within ${seconds} s, got: ${out:-no answer to $*}"
    # Microseconds.
    pause=$((10 * (${EPOCHREALTIME/[.,]/} - started)))
    pause=$((pause < 200000 ? 200000 : pause > longest ? longest : pause))
    sleep "$((pause / 1000000)).$(printf %06d $((pause % 1000000)))"
  done
}

# verified SECONDS: end a step with the service's own check, the function `verify` of its verify.sh, which the plan puts before
# the script. Status and drift run the same function and show its output.
verified() {
  local found
  if ! checking; then
    wait_for "$1" "$STEP_SERVICE healthy on $STEP_HOST" verify
  elif found=$(verify 2>&1); then
    [[ -z $found ]] || output "$found"
  else
    # Another step may have to fix it.
    printf '%s\n' "${found:-$STEP_SERVICE is not healthy}" >>"$STEP_DIR/health"
  fi
}

# as ACCOUNT COMMAND...: with that account's rights, and without root's environment.
as() {
  local account=$1
  shift
  runuser -u "$account" -- env -C / HOME="$(getent passwd "$account" | cut -d: -f6)" "$@"
}

# write_as ACCOUNT FILE: standard input into a file in the account's home. Root would follow a link that the account put there.
# shellcheck disable=SC2016
write_as() { as "$1" sh -c 'umask 077 && cat >"$1.new" && mv "$1.new" "$1"' sh "$2"; }
