#!/bin/bash
# Set a node attribute while the external network has no link, or no address there answers. Pacemaker then moves the public VIP away.
#
#   watch-external.sh ATTRIBUTE INTERFACE MILLISECONDS ADDRESS...
set -u
attribute=$1 interface=$2 milliseconds=$3 told=nothing
shift 3
tenths=$((5 * ${TIME_FACTOR:-1}))
# Waiting for a pipe that stays empty needs no new process, as sleep would.
exec {never}<> <(:)

tell() {
  if timeout 10 attrd_updater --name "$attribute" "$@" 2>/dev/null; then
    [[ $state == "$told" ]] || echo "external network on $interface: $state"
    told=$state
  else
    # Pacemaker doesn't run, or answers late.
    told=nothing
  fi
}

while :; do
  if ! read -r carrier 2>/dev/null <"/sys/class/net/$interface/carrier" || ((carrier == 0)); then
    state=no-link
  elif fping --quiet --reachable=1 --retry=4 --backoff=1 --timeout=$((milliseconds / 5)) "$@" >/dev/null; then
    state=ok
  else
    state=no-answer
  fi
  if [[ $state != ok ]]; then
    # Every time, because Pacemaker forgets the attribute when it restarts.
    tell --update "$state"
  elif [[ $told != ok ]]; then
    tell --delete
  fi
  read -r -t "$((tenths / 10)).$((tenths % 10))" -u "$never"
done
