# shellcheck shell=bash
# cinder-backends, verify: the units that the backends need run here. Cinder reports only for a backend whose driver works.

helpers_run() {
  local unit
  for unit in $(param helpers); do
    if [[ $(systemctl show --property LoadState --value "$unit") != not-found ]]; then
      units_active "$unit" || return 1
    elif [[ -n $(param backends) ]]; then
      # A compute host may lack what only serves volumes. A controller also attaches them, to copy images.
      echo "expected $unit, which volumeBackends names, got no such unit. Fix: add its package to packages"
      return 1
    fi
  done
}

verify() {
  local backends
  helpers_run || return 1
  mapfile -t backends < <(param backends)
  ((${#backends[@]})) || return 0
  seen_lately cinder "SELECT host, TIMESTAMPDIFF(SECOND, updated_at, UTC_TIMESTAMP()) FROM services WHERE deleted = 0 AND report_count > 0" "${backends[@]}" || {
    echo "Fix: see /var/log/cinder/cinder-backends.log on the controller that runs it"
    return 1
  }
  ! systemctl is-active --quiet "$(param unit)" || echo active
}
