# shellcheck shell=bash
# What `init --discover` reads on a host, as root. It changes nothing. A test names another BY_ID.
set -u
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin

section() { printf '@@ %s\n' "$1"; }

section hostname
hostname
section key
cat /etc/ssh/ssh_host_{ed25519,ecdsa,rsa}_key.pub 2>/dev/null
section links
ip -d -o link show
section addresses
ip -4 -o address show scope global primary
section taken
ip -4 neighbour | awk '/lladdr/ { print $1 }'
ip -4 -o address show | awk -F '[ /]+' '{ print $4 }'
section routes
ip -4 route show default
section has
[[ ! -e /dev/kvm ]] || echo kvm
[[ ! -d /sys/module/openvswitch ]] && ! modinfo openvswitch &>/dev/null || echo openvswitch
! systemd-detect-virt --quiet --container || echo container
section processors
nproc
section memory
awk '/^MemTotal:/ { print $2 }' /proc/meminfo
section bmc
# Makers use different channels.
for channel in 1 2 3 8; do timeout 10 ipmitool lan print "$channel" 2>/dev/null </dev/null; done

# use_of DISK: prints nothing only if the disk is certainly empty.
use_of() {
  lsblk --noheadings --raw --output NAME,MOUNTPOINT "$1" | awk 'NR > 1 || NF > 1'
  wipefs --no-act --noheadings --output TYPE "$1" || echo unreadable
  # Encrypted disks and some databases have no signature.
  cmp --silent --bytes 16M "$1" /dev/zero || echo data
}

section disks
for disk in "${BY_ID:-/dev/disk/by-id}"/*; do
  [[ -b $disk ]] || continue
  read -r type removable locked bytes number < <(lsblk --bytes --nodeps --noheadings --output TYPE,RM,RO,SIZE,MAJ:MIN "$disk")
  case $type$removable$locked in disk00 | loop00) echo "$disk $number $bytes $(use_of "$disk" 2>&1 | paste -sd ' ')" ;; esac
done
