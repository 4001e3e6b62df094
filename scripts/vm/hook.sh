#!/bin/sh
# mmdebstrap hooks of the image: hook.sh setup|customize ROOT
set -eu
here=$(dirname "$0")
root=$2

case $1 in
  setup)
    mkdir -p "$root/usr/sbin"
    printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
    chmod 755 "$root/usr/sbin/policy-rc.d"
    ;;
  customize)
    rm -f "$root/usr/sbin/policy-rc.d"
    # Only for the build: a host can lose power while it installs a package.
    sed -i /force-unsafe-io/d "$root/etc/dpkg/dpkg.cfg.d/99mmdebstrap"
    (cd "$here/root" && find . -type f) | while read -r file; do
      install -D -m 644 "$here/root/$file" "$root/$file"
    done
    # shellcheck disable=SC2086 # A list of names.
    chroot "$root" grub-mkimage -O i386-pc -c /boot/grub/early.cfg -p /boot/grub -o /boot/grub/core.img $GRUB_MODULES
    if [ "$USE" = server ]; then
      # Every user can read this image, and the machine's mirror may need a password.
      sed -i 's,://[^/ ]*@,://,' "$root/etc/apt/sources.list"
      # An emulated server needs most of a minute for a host key of RSA.
      printf '%s\n' 'datasource_list: [ConfigDrive, OpenStack, None]' 'ssh_genkeytypes: [ed25519, ecdsa]' \
        >"$root/etc/cloud/cloud.cfg.d/90_openstack-ha.cfg"
      # Otherwise the first boot builds the linker's cache and other indexes again.
      touch "$root/etc/.updated" "$root/var/.updated"
    else
      # Updates are the operator's, not a timer's that holds dpkg's lock while a step wants it.
      systemctl --root="$root" --quiet mask apt-daily.timer apt-daily-upgrade.timer
    fi
    systemctl --root="$root" --quiet enable systemd-networkd.service
    # Each host is given its own.
    rm -f "$root"/etc/ssh/ssh_host_*_key "$root"/etc/ssh/ssh_host_*_key.pub "$root/etc/hostname" "$root/etc/resolv.conf"
    : >"$root/etc/machine-id"
    rm -rf "$root"/var/lib/apt/lists/* "$root"/var/cache/apt/*.bin "$root"/var/cache/apt/archives/*.deb \
      "$root"/var/log/*.log "$root"/var/log/apt
    ;;
esac
