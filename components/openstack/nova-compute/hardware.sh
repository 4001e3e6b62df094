# shellcheck shell=bash
# More sections for base/precheck.sh: what compute groups need of a host. A test names another SYSFS.

sysfs=${SYSFS:-/sys}

section online-cpus
cat "$sysfs/devices/system/cpu/online"
section huge-pages
# Of the default size, which is the only one that systemd mounts for libvirt.
awk '$1 == "HugePages_Total:" { count = $2 } $1 == "Hugepagesize:" { print $2 / 1024, count }' /proc/meminfo
section cpu-models
if systemctl is-active --quiet libvirtd.service 2>/dev/null; then
  timeout 20 virsh domcapabilities | sed -nE "s/.*<model usable='yes'[^>]*>([^<]+)<.*/\1/p"
fi

# is_for_ceph DISK: the plan gives it to Ceph, or a partition of it.
is_for_ceph() {
  local each
  for each in ${DISKS[@]+"${DISKS[@]}"}; do
    [[ ! $(readlink -m "$each") =~ ^/dev/$1(p?[0-9]+)?$ ]] || return 0
  done
  return 1
}

# used_as DEVICE: a network interface of it that is up, or a disk that has data or will get some.
used_as() {
  local each name
  for each in "$sysfs"/class/net/* "$sysfs"/block/*; do
    [[ $(readlink -f "$each") == "$1"/* ]] || continue
    # A device has only a path to a disk of NVMe, such as nvme0c1n1 for nvme0n1.
    name=$(sed -E 's/^(nvme[0-9]+)c[0-9]+/\1/' <<<"${each##*/}")
    if [[ -e $each/flags ]]; then
      (($(<"$each/flags") & 1)) || continue
    else
      is_for_ceph "$name" || [[ -n $(wipefs --no-act --noheadings "/dev/$name" 2>&1) ]] || continue
    fi
    echo "$name"
    return
  done
  echo -
}

# neighbours DEVICE: the others in its IOMMU group that a driver of the host holds. QEMU gets the whole group or nothing.
neighbours() {
  local each driver
  for each in "$1"/iommu_group/devices/*; do
    [[ ${each##*/} != "${1##*/}" && -e $each/driver ]] || continue
    driver=$(basename "$(readlink -f "$each/driver")")
    [[ $driver == @(pci-stub|pcieport|vfio-pci) ]] || echo "${each##*/}=$driver"
  done
}

section pci
for device in "$sysfs"/bus/pci/devices/*/; do
  [[ -d $device ]] || continue
  id=$(<"$device/vendor"):$(<"$device/device") id=${id//0x/} type=pci iommu=no
  [[ " $PCI_IDS " == *" $id "* ]] || continue
  device=$(readlink -f "$device")
  [[ ! -e $device/sriov_totalvfs || $(<"$device/sriov_totalvfs") == 0 ]] || type=pf
  [[ ! -e $device/physfn ]] || type=vf
  [[ ! -e $device/iommu_group ]] || iommu=yes
  echo "${device##*/} $id $type $iommu $(used_as "$device") $(neighbours "$device" | paste -sd ' ')"
done
