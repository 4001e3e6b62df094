# shellcheck shell=bash
# cinder-backends, configure: this host can attach volumes, and leaves alone what tenants have in them.

create_locks() { systemd-tmpfiles --create "$(param locks)"; }
[[ ! -e $(param locks) ]] || reloaded os-brick create_locks "$(param locks)"

reload_multipath() { ! systemctl is-active --quiet multipathd.service || systemctl reload multipathd.service; }
[[ ! -e $(param multipath) ]] || reloaded multipath reload_multipath "$(param multipath)"

# Debian activates each volume group that appears, also a tenant's. Its name can be that of the host's own.
FILTER='devices { global_filter = ["r|^/dev/disk/by-path/.*-(iscsi|fc)-|", "r|^/dev/disk/by-id/dm-uuid-mpath-|"] }'

# groups_in_use OPTION...: of LVM, each with its number of physical volumes that LVM sees.
groups_in_use() {
  lvs "$@" --noheadings --select 'lv_device_open = open' --options vg_uuid,vg_name,vg_missing_pv_count | awk '!seen[$1]++ { print $2, $3 }' | sort
}

hide_volumes() {
  local hidden
  hidden=$(comm -23 <(groups_in_use) <(groups_in_use --config "$FILTER") | cut -d ' ' -f 1 | paste -sd ' ')
  [[ -z $hidden ]] ||
    fail "expected LVM to need no disk of a storage network, got the volume group $hidden. Fix: set devices/global_filter in /etc/lvm/lvm.conf, so that it accepts only this host's own disks"
  { [[ ! -e /etc/lvm/lvmlocal.conf ]] || cat /etc/lvm/lvmlocal.conf; } >"$STEP_DIR/lvmlocal.conf"
  printf '\n# From openstack-ha: these are the volumes of tenants.\n%s\n' "$FILTER" >>"$STEP_DIR/lvmlocal.conf"
  install -m 644 "$STEP_DIR/lvmlocal.conf" /etc/lvm/lvmlocal.conf.new
  mv /etc/lvm/lvmlocal.conf.new /etc/lvm/lvmlocal.conf
}

# A filter of the site's stays.
! command -v lvmconfig >/dev/null || lvmconfig devices/global_filter >/dev/null 2>&1 || change "LVM's filter" hide_volumes
