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

# used_as DEVICE: a network interface of it that is up, or a disk that has data.
used_as() {
  local each
  for each in "$sysfs"/class/net/* "$sysfs"/block/*; do
    [[ $(readlink -f "$each") == "$1"/* ]] || continue
    if [[ -e $each/flags ]]; then
      (($(<"$each/flags") & 1)) || continue
    else
      [[ -n $(wipefs --no-act --noheadings "/dev/${each##*/}" 2>&1) ]] || continue
    fi
    echo "${each##*/}"
    return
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
  echo "${device##*/} $id $type $iommu $(used_as "$device")"
done
