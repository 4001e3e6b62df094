#!/usr/bin/env bash
# staging.sh FOLDER GIB: give Glance's folder a file system of that size, in a sparse file. A new size waits until the folder is empty.
set -euo pipefail
folder=$1 bytes=$(($2 << 30)) file=/var/lib/openstack-ha/glance-staging.img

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
  install -D -m 600 /dev/null "$file.new"
  truncate --size "$bytes" "$file.new"
  mkfs.ext4 -q -m 0 -T largefile -E "root_owner=$(id -u glance):$(id -g glance)" "$file.new"
  mv "$file.new" "$file"
fi
mount --mkdir -o loop,discard,nodev,noexec,nosuid "$file" "$folder"
