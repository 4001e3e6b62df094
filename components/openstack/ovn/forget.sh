# shellcheck shell=bash
# ovn, depart: the databases no longer count the host that has left. With it, no other member could restart and leave a majority.

# is_forgotten DATABASE NAME: asks for that if it is not. The request is lost while the cluster has no leader.
is_forgotten() {
  local status id ask=(timeout 10 ovn-appctl -t "/run/ovn/ovn$1_db.ctl")
  status=$("${ask[@]}" cluster/status "$2") || return 1
  id=$(grep -F ":$(param address):" <<<"$status" | sed -nE 's/^ +([0-9a-f]{4}) \(.*/\1/p') || true
  [[ -n $id ]] || return 0
  "${ask[@]}" cluster/kick "$2" "$id"
  return 1
}
wait_for 120 "OVN's northbound database to forget $(param host)" is_forgotten nb OVN_Northbound
wait_for 120 "OVN's southbound database to forget $(param host)" is_forgotten sb OVN_Southbound
