# shellcheck shell=bash
# ceph-mds, verify: this host's metadata server runs, and the file system has an active one.

verify() {
  local active
  [[ $(param leaves) == true ]] || units_active "ceph-mds@$STEP_HOST.service" || return 1
  active=$(timeout 20 ceph fs get "$(param file_system)" --format json 2>/dev/null </dev/null |
    jq -er '.mdsmap.info[] | select(.state == "up:active").name') || {
    echo "CephFS has no active metadata server"
    return 1
  }
  [[ $active != "$STEP_HOST" ]] || echo active
}
