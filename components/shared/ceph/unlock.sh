#!/usr/bin/env bash
# unlock.sh FOLDER: opens the encrypted devices of this OSD before it starts. Their names have their UUIDs.
set -euo pipefail

for link in "$1"/block{,.db}; do
  device=$(readlink "$link") || continue
  [[ $device != /dev/mapper/osd-* || -e $device ]] ||
    cryptsetup open --key-file /etc/openstack-ha/osd-key "UUID=${device#*/osd-}" "${device##*/}"
done
