#!/usr/bin/env bash
# serve-volume.sh FOLDER IMAGE: on a host, offers an RBD image at FOLDER/nbd, until standard input ends or is silent for two minutes.
set -euo pipefail
folder=$1 image=$2

mkdir -m 700 "$folder"
# Without a cache, Ceph has each write that the client saw confirmed.
qemu-nbd --persistent --cache=none --format=raw --socket="$folder/nbd" --pid-file="$folder/pid" "$image" </dev/null &
server=$!
trap 'kill "$server" 2>/dev/null && wait "$server"; rm -r "$folder"' EXIT
until [[ -s $folder/pid ]]; do
  kill -0 "$server" 2>/dev/null || exit 1
  ((SECONDS < 600)) || {
    echo "Ceph doesn't answer" >&2
    exit 1
  }
  sleep 0.05
done
# The SSH server connects as the user who logged in.
chown -R "${SUDO_UID:-$UID}" "$folder"
echo ready
while read -rt 120; do :; done
