# shellcheck shell=bash
# Runs in the installer: prints what the server has, as sections of plain text. It changes nothing.
set -u
shopt -s nullglob
export LC_ALL=C

section() { printf '@@ %s\n' "$1"; }

section way
cat /run/installer/way
section serials
cat /sys/class/dmi/id/{product_serial,chassis_serial,board_serial,product_uuid} 2>/dev/null
section firmware
[[ ! -d /sys/firmware/efi ]] || echo uefi
# The fifth byte of the variable is its value.
[[ $(cat /sys/firmware/efi/efivars/SecureBoot-* /dev/null | od -An -j4 -N1 -tu1 2>/dev/null) != *1 ]] || echo secure-boot
section processors
nproc
section memory
awk '/^MemTotal:/ { print $2 }' /proc/meminfo

section ports
for device in /sys/class/net/*/device; do
  [[ $(readlink -f "$device") != */usb* ]] || continue
  port=${device%/*}
  ip link set "${port##*/}" up
  mac=$(cat "$port/bonding_slave/perm_hwaddr" 2>/dev/null || cat "$port/address")
  echo "${port##*/} $mac $(cat "$port/carrier" 2>/dev/null || echo 0) $(cat "$port/speed" 2>/dev/null || echo 0)"
done

# content DEVICE: a line for each thing on it.
content() {
  wipefs --no-act --noheadings --output TYPE "$1" 2>&1 | sort -u | sed 's/^/content /'
  # ceph-volume's OSDs are in a volume group of this name.
  ! head -c 1M "$1" | grep -qaE 'ceph-[0-9a-f]{8}-[0-9a-f-]{27} \{' || echo "content ceph_volume"
}

udevadm settle
while read -r disk type locked bytes; do
  [[ $type$locked == disk0 && $bytes != 0 ]] || continue
  section "disk $disk"
  echo "bytes $bytes"
  echo "model $(lsblk --nodeps --noheadings --output MODEL "$disk")"
  echo "bus $(lsblk --nodeps --noheadings --output TRAN "$disk")"
  for path in /dev/disk/by-{id,path}/*; do
    [[ $(readlink -f "$path") != "$disk" ]] || echo "path $path"
  done
  content "$disk"
  for part in $(lsblk --noheadings --paths --raw --output NAME,TYPE "$disk" | awk '$2 == "part" { print $1 }'); do
    content "$part"
    echo "partition $(blkid --probe --match-tag PART_ENTRY_NAME --output value "$part")"
    for path in /dev/disk/by-{id,path,partlabel,partuuid}/*; do
      [[ $(readlink -f "$path") != "$part" ]] || echo "part-path $path"
    done
  done
  # Encrypted disks and some databases have no signature.
  [[ $(head -c 16M "$disk" | tr -d '\0' | head -c 1 | wc -c) == 0 ]] || echo "content data"
done < <(lsblk --bytes --nodeps --noheadings --paths --output NAME,TYPE,RO,SIZE)
section end
