#!/bin/bash
# Set a node attribute while no address on the external network answers. Pacemaker then moves the public VIP to another controller.
#
#   watch-external.sh ATTRIBUTE MILLISECONDS ADDRESS...
set -u
attribute=$1 milliseconds=$2 cleared=no
shift 2

while :; do
  if fping --reachable=1 --retry=4 --backoff=1 --timeout=$((milliseconds / 5)) "$@" &>/dev/null; then
    [[ $cleared == yes ]] || { timeout 10 attrd_updater --name "$attribute" --delete && cleared=yes; }
  else
    [[ $cleared == no ]] || echo "no answer on the external network from any of $*"
    cleared=no
    # Every time, because Pacemaker forgets the attribute when it restarts.
    timeout 10 attrd_updater --name "$attribute" --update true
  fi
  sleep 0.5
done
