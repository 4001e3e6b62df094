# shellcheck shell=bash
# Runs in the installer, and is all that writes to disks. Each verb can be run again, beginning with `erase`.
#
#   erase DISK...                 remove what makes the disks, or partitions, look used
#   partition NAME DISK...        one disk or a mirror, mounted at /target. The partitions get this name
#   unpack                        the system's archive, from standard input
#   configure USER DISK...        the host's files as a tar archive from standard input, its account and its boot loader
#   clock SECONDS                 set the time, since 1970
#   forget                        remove the firmware's boot entries
#   reboot, poweroff              for a host whose BMC can't do it
set -euo pipefail
shopt -s nullglob
export LC_ALL=C

root=/target
ENTRY='Debian (openstack-ha)'

# A command whose connection was lost may still run.
exec 9>/run/installer/lock
flock --timeout 600 9

# With mounts of its own. Others would spread to the namespaces of systemd's services, and keep the file system in use.
inside() {
  # shellcheck disable=SC2016
  unshare --mount sh -ec 'for each in dev proc sys; do mount --rbind /$each $0/$each; done; mount -t tmpfs tmpfs $0/run; exec chroot $0 "$@"' $root "$@"
}
partition_of() { lsblk --noheadings --paths --raw --output NAME,PARTN "$1" | awk -v number="$2" '$2 == number { print $1 }'; }
uuid_at() { blkid --probe --match-tag UUID --output value "$(findmnt --noheadings --output SOURCE "$1")"; }

release() {
  local array
  ! mountpoint --quiet $root || umount --recursive $root
  for array in /dev/md[0-9]*; do udevadm settle && mdadm --stop "$array"; done
}

zero() { dd if=/dev/zero of="$1" bs=1M oflag=seek_bytes seek="$2" count="$3" conv=fsync status=none; }

erase() {
  local disk device bytes gib
  release
  for disk; do
    # The partitions first: new ones would begin at the same places.
    for device in $(lsblk --noheadings --paths --raw --output NAME "$disk" | tac); do wipefs --quiet --all --force "$device"; done
    # Hard disks can't.
    blkdiscard --quiet --force "$disk" 2>/dev/null || true
    bytes=$(blockdev --getsize64 "$disk")
    zero "$disk" 0 16
    zero "$disk" $((bytes - 16777216)) 16
    # Ceph keeps copies of an OSD's label there.
    for gib in 1 10 100 1000; do (((gib << 30) + 1048576 > bytes)) || zero "$disk" $((gib << 30)) 1; done
    udevadm settle
    [[ $(lsblk --nodeps --noheadings --output TYPE "$disk") != disk ]] || blockdev --rereadpt "$disk"
  done
}

# array NUMBER METADATA DISK...: prints the device for that partition. What is written goes to both disks, so no first copy is needed.
array() {
  if (($# == 3)); then
    partition_of "$3" "$1"
  else
    mdadm --create "/dev/md$1" --quiet --run --level=1 --raid-devices=2 --assume-clean --homehost=any "--name=system$1" \
      "--metadata=$2" "--bitmap=$([[ $1 == 1 ]] && echo none || echo internal)" "$(partition_of "$3" "$1")" "$(partition_of "$4" "$1")" >&2
    echo "/dev/md$1"
  fi
}

partition() {
  local name=$1 disk type=linux esp system
  shift
  (($# == 1)) || type=raid
  for disk; do
    sfdisk --quiet --lock --wipe-partitions always "$disk" <<END
label: gpt
size=512MiB, type=uefi, name="$name"
type=$type, name="$name"
END
  done
  udevadm settle
  # Firmware reads each half of the ESP as a plain file system, because its metadata is at the end.
  esp=$(array 1 1.0 "$@")
  system=$(array 2 1.2 "$@")
  mkfs.fat -F 32 -n ESP "$esp" >/dev/null
  mkfs.ext4 -q -F -E nodiscard "$system"
  mkdir -p $root
  mount -t ext4 "$system" $root
  mkdir -p $root/boot/efi
  mount -t vfat "$esp" $root/boot/efi
}

unpack() {
  zstd --decompress | tar --extract --directory $root --numeric-owner --xattrs --xattrs-include='*' --warning=no-timestamp --exclude=./boot/efi
}

account() {
  local home=/root
  if [[ $1 != root ]]; then
    home=/home/$1
    inside useradd --create-home --shell /bin/bash "$1"
    install -m 440 /dev/stdin "$root/etc/sudoers.d/$1" <<<"$1 ALL=(ALL) NOPASSWD: ALL"
  fi
  inside install -d -m 700 -o "$1" -g "$1" "$home/.ssh"
  inside install -m 600 -o "$1" -g "$1" /dev/stdin "$home/.ssh/authorized_keys" </etc/installer/authorized_keys
}

forget() {
  local number
  for number in $(efibootmgr | grep -F "$ENTRY" | sed -nE 's/^Boot([0-9A-F]{4}).*/\1/p'); do efibootmgr --quiet --delete-bootnum --bootnum "$number"; done
}

configure() {
  local user=$1 disk
  shift
  tar --extract --directory $root --no-same-owner --no-overwrite-dir --warning=no-timestamp
  account "$user"
  inside systemd-machine-id-setup
  # The host has to boot without the ESP's array, too.
  cat >$root/etc/fstab <<END
UUID=$(uuid_at $root) / ext4 errors=remount-ro 0 1
UUID=$(uuid_at $root/boot/efi) /boot/efi vfat umask=0077,nofail 0 2
END
  mdadm --detail --scan | sed -E 's,^ARRAY /dev/md/?([0-9]),ARRAY /dev/md/system\1,' >>$root/etc/mdadm/mdadm.conf
  inside grub-install --target=x86_64-efi --uefi-secure-boot --force-extra-removable --no-nvram
  # GRUB names the root file system by its UUID only if udev has seen that.
  udevadm trigger --settle --subsystem-match=block
  [[ -e /dev/disk/by-uuid/$(uuid_at $root) ]] ||
    { mkdir -p /dev/disk/by-uuid && ln -s "$(findmnt --noheadings --output SOURCE $root)" "/dev/disk/by-uuid/$(uuid_at $root)"; }
  inside update-grub
  forget
  # Each new entry comes first in the boot order.
  for disk in $(printf '%s\n' "$@" | tac); do
    efibootmgr --quiet --create --disk "$disk" --part 1 --label "$ENTRY on ${disk##*/}" --loader '\EFI\debian\shimx64.efi'
  done
  release
  sync
}

# Into the new system, also while the medium is still in.
reboot() {
  efibootmgr --quiet --bootnext "$(efibootmgr | sed -nE 's/^BootOrder: ([0-9A-F]{4}).*/\1/p')"
  systemd-run --quiet --on-active=1 systemctl reboot
}

poweroff() { systemd-run --quiet --on-active=1 systemctl poweroff; }

# A server from the factory may be years off, and apt refuses an archive from the future.
clock() {
  date --set "@$1" >/dev/null
  hwclock --systohc --utc --noadjfile || echo "the hardware clock can't be set" >&2
}

"$@"
