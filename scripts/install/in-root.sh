# shellcheck shell=sh
# Runs in each new Debian that `build` makes: `before` its packages are installed, and then as `installer` or `system`.
set -eu
cd /

# A mirror's ESP is an array, for which GRUB can't write boot entries. Firmware finds the removable path without one.
before() {
  debconf-set-selections <<END
grub-efi-amd64 grub2/update_nvram boolean false
grub-efi-amd64 grub2/force_efi_extra_removable boolean true
END
}

common() {
  kernel=$(ls /usr/lib/modules)
  # Each host gets its own.
  rm -f /etc/ssh/ssh_host_*_key /etc/ssh/ssh_host_*_key.pub /etc/hostname /etc/resolv.conf
  : >/etc/machine-id
  systemctl --quiet enable systemd-networkd.service
  # So that the initramfs knows no array of the machine that builds it.
  printf '%s\n' 'HOMEHOST <system>' 'MAILADDR root' >/etc/mdadm/mdadm.conf
}

installer() {
  common
  cp "/boot/vmlinuz-$kernel" /tmp/vmlinuz
  ln -s usr/lib/systemd/systemd /init
  # A BMC reads its medium slowly, so leave out what no installation needs. Without mdadm's rules, no old array starts to synchronise.
  drivers='accel|bluetooth|comedi|gpu|iio|infiniband|isdn|media|net/wireless|staging|target'
  find . -xdev | grep -vE \
    -e '^\./(boot|dev|proc|sys|tmp|etc/apt|var/(cache|lib/(apt|dpkg)|log)|usr/share/(doc|info|locale|man|perl5?|zoneinfo))/' \
    -e "/kernel/(sound|drivers/($drivers)|fs/(btrfs|bcachefs|ceph|nfsd?|ocfs2|smb|xfs))/" \
    -e '/gconv/' -e '/udev/rules.d/.*-md-' -e '/timers.target.wants/' |
    cpio --quiet --create --format=newc | zstd --quiet -T0 -o /tmp/initrd
}

system() {
  common
  cp /usr/lib/shim/shimx64.efi.signed /tmp/bootx64.efi
  cp /usr/lib/grub/x86_64-efi-signed/gcdx64.efi.signed /tmp/grubx64.efi
  # Updates are the operator's. A timer would hold dpkg's lock while a step wants it.
  systemctl --quiet mask apt-daily.timer apt-daily-upgrade.timer
  # With the microcode of both makers, whatever processor this machine has. The host's later ones have only its own.
  cp -a /etc/default /tmp/default
  printf '%s\n' IUCODE_TOOL_INITRAMFS=early IUCODE_TOOL_SCANCPUS=no >>/etc/default/intel-microcode
  echo AMD64UCODE_INITRAMFS=early >>/etc/default/amd64-microcode
  # It has no swap, and no root file system is mounted here that would tell which fsck it needs.
  printf '%s\n' RESUME=none FSTYPE=ext4 >/etc/initramfs-tools/conf.d/openstack-ha
  update-initramfs -c -k "$kernel"
  cp /tmp/default/*-microcode /etc/default
  echo LANG=C.UTF-8 >/etc/default/locale
  # Only for the build: a host can lose power while it installs a package.
  sed -i /force-unsafe-io/d /etc/dpkg/dpkg.cfg.d/99mmdebstrap
}

"$1"
