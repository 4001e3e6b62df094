# shellcheck shell=bash
# cinder-lvm, verify: it runs, and Cinder has heard of each backend lately. One reports only while its driver works.

verify() {
  local backend up
  units_active "$(param units)" || return 1
  keystone_token "$(param identity)" cinder cinder service || return 1
  up=$(api "$(param volume)/os-services?binary=cinder-volume" | jq -r '.services[] | select(.state == "up" and .updated_at).host') || {
    echo "Cinder doesn't list its services"
    return 1
  }
  for backend in $(param backends); do
    grep -qxF "$backend" <<<"$up" || {
      echo "expected $backend to be up in Cinder, got no report. Fix: check that vgs lists its volume group, and see /var/log/cinder/cinder-lvm.log"
      return 1
    }
  done
}
