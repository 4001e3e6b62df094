# shellcheck shell=bash
# The option timeFactor. Scripts name their time limits as on a real server: wait_for, timeout and curl stretch them.

TIME_FACTOR=${TIME_FACTOR:-1}

if ((TIME_FACTOR > 1)); then
  export SYSTEMD_BUS_TIMEOUT=$((25 * TIME_FACTOR))

  # timeout [--OPTION...] SECONDS COMMAND...
  timeout() {
    local options=()
    while [[ $1 == --* ]]; do
      options+=("$1")
      shift
    done
    command timeout "${options[@]}" $(($1 * TIME_FACTOR)) "${@:2}"
  }

  curl() {
    local arguments=("$@") i
    for ((i = 1; i < $#; i++)); do
      [[ ${arguments[i - 1]} != --max-time ]] || arguments[i]=$((arguments[i] * TIME_FACTOR))
    done
    command curl "${arguments[@]}"
  }
fi
