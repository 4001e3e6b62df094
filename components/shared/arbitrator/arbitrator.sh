#!/bin/bash
# Run Galera's arbitrator while a member runs. After the last member has left, the arbitrator would still be a primary component, and
# the first member to start again would give way to it.
#
#   arbitrator.sh URL,... OPTION...    the members' health checks, and the options of garbd
set -uo pipefail

IFS=, read -ra members <<<"$1"
shift

# Prints `runs` or `stopped` for each member whose host answers.
states() {
  local url
  for url in "${members[@]}"; do
    curl --silent --max-time 2 "$url" | sed 's/^no answer from the server.*/stopped/; t; s/.*/runs/' &
  done
  wait
}

until [[ $(states) == *runs* ]]; do sleep 2; done
garbd "$@" &
garbd=$!
# It leaves the cluster in order, and systemd has sent it the same signal.
trap 'wait "$garbd"; exit' TERM
while kill -0 "$garbd" 2>/dev/null; do
  found=$(states)
  if [[ $found == *stopped* && $found != *runs* ]]; then
    echo "no member of Galera runs, so the arbitrator stops"
    kill -KILL "$garbd"
  fi
  sleep 2
done
wait "$garbd"
