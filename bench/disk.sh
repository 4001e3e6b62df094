#!/usr/bin/env bash
# A lab's hosts share this machine's disk. To fill or freeze the disk of one host, give it a small one first.
#
#   disk.sh LAB HOST own|shared     move its files to a disk of its own, or back. It loses power meanwhile
#   disk.sh LAB HOST fill|free|freeze|thaw
set -euo pipefail
# shellcheck source=../scripts/lab/lib.sh
. "$(dirname "$0")/../scripts/lab/lib.sh"
# shellcheck source=../scripts/lab/power.sh
. "$(dirname "$0")/../scripts/lab/power.sh"
use_lab "$1"
use_cgroup2
host=$2
want_host "$host"
files=$LABDIR/hosts/$host
disk=$STATE/disk-$LAB-$host

own() {
  truncate --size "$(($(du -sm --apparent-size "$files/upper" | cut -f1) + 4096))M" "$disk.img"
  mkfs.ext4 -q -m 0 "$disk.img"
  mount --mkdir -o loop "$disk.img" "$disk"
  mv "$files"/{upper,work} "$disk"
  ln -s "$disk"/{upper,work} "$files"
  # On real hardware an OSD has its own device. In a lab it is a sparse file, which a full disk would corrupt.
  local osd
  for osd in "$disk"/upper/var/lib/ceph/osd/*/block; do
    [[ ! -f $osd ]] || fallocate --length "$(stat -c %s "$osd")" "$osd"
  done
}

shared() {
  rm "$files"/{upper,work}
  mv "$disk"/{upper,work} "$files"
  umount "$disk"
  rm -d "$disk" "$disk.img"
}

case $3 in
  own | shared)
    host_lock "$host"
    power_off "$host" 'another disk'
    "$3"
    power_on "$host"
    ;;
  # It fails, and keeps what it got.
  fill) fallocate --length 1T "$disk/filler" 2>/dev/null || (($(stat -fc %a "$disk") < 256)) ;;
  free) rm -f "$disk/filler" ;;
  freeze) fsfreeze --freeze "$disk" ;;
  thaw) fsfreeze --unfreeze "$disk" ;;
esac
