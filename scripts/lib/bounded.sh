#!/usr/bin/env bash
# bounded.sh FOLDER SIZE ACCOUNT: give the folder a file system in a sparse file, which has this program's name. SIZE is GiB, or a
# share of the disk, such as 25%. A new size waits until the folder is empty.
set -euo pipefail
folder=$1 account=$3 file=/var/lib/openstack-ha/${0##*/}.img
if [[ $2 == *% ]]; then bytes=$(($(df --block-size 1M --output=size /var/lib | tail -n 1) * ${2%\%} / 100 << 20)); else bytes=$(($2 << 30)); fi

# A container has no loop devices.
! systemd-detect-virt --quiet --container || exit 0
[[ ! -L $folder ]] || {
  echo "expected a folder at $folder, got a link. Fix: remove it" >&2
  exit 1
}

if mountpoint --quiet "$folder"; then
  # Another file system is the operator's.
  [[ -n $(losetup --associated "$file") && $(stat -c %s "$file") != "$bytes" && -z $(find "$folder" -type f -print -quit) ]] || exit 0
  umount "$folder"
  rm "$file"
fi
if [[ ! -e $file ]]; then
  [[ -d $folder ]] || install -d -o "$account" "$folder"
  # On another disk, the operator has seen to it.
  [[ $(stat -c %d "$folder") == "$(stat -c %d /var/lib)" ]] || exit 0
  [[ -z $(find "$folder" -type f -print -quit) ]] || {
    echo "$folder has files, so it gets its limit at a later start" >&2
    exit 0
  }
  install -D -m 600 /dev/null "$file.new"
  truncate --size "$bytes" "$file.new"
  mkfs.ext4 -q -m 0 -T largefile -E "root_owner=$(id -u "$account"):$(id -g "$account")" "$file.new"
  mv "$file.new" "$file"
fi
mount --mkdir -o loop,discard,nodev,noexec,nosuid "$file" "$folder"
