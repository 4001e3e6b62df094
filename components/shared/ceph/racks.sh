# shellcheck shell=bash
# ceph: racks in the CRUSH map. Buckets and rules that an operator has made stay while the plan has no racks.

RACK_RULE=openstack-ha-racks
# The beginning of the rules of classes.sh.
CLASS_RULE=openstack-ha-class

# place_hosts "HOST [FAILURE_DOMAIN]"...: the prefix keeps a rack's name apart from those of hosts.
place_hosts() {
  local tree each host domain parent
  tree=$(ceph osd tree --format json)
  for each; do
    read -r host domain <<<"$each"
    parent=$(jq -r --arg host "$host" '(.nodes[] | select(.name == $host) | .id) as $id | .nodes[] | select(.children // [] | index($id)) | .name' <<<"$tree")
    if [[ -n $domain && $parent != "rack_$domain" ]]; then
      change "$host in rack $domain" move_host "$host" "rack=rack_$domain"
    elif [[ -z $domain && $parent == rack_* ]] && has_rack_rule; then
      change "$host in no rack" move_host "$host"
    fi
  done
}

move_host() {
  ceph osd crush add-bucket "$1" host
  ceph osd crush move "$1" root=default "${@:2}"
}

has_rack_rule() { ceph osd crush rule ls | grep -xF "$RACK_RULE" >/dev/null; }

make_rack_rule() {
  # By default Ceph never copies a whole rack's data again, even if the rack is one dead host.
  ceph config set mon mon_osd_down_out_subtree_limit root
  ceph osd crush rule create-replicated "$RACK_RULE" default rack
}

# class_over POOL CLASS host|rack
class_over() {
  ceph osd crush rule create-replicated "$CLASS_RULE-$2-$3" default "$3" "$2"
  ceph osd pool set "$1" crush_rule "$CLASS_RULE-$2-$3"
}

# spread_pools host|rack POOL...
spread_pools() {
  local over=$1 name rule class
  shift
  if ! has_rack_rule; then
    [[ $over == rack ]] || return 0
    change "CRUSH rule for racks" make_rack_rule
  fi
  for name; do
    rule=$(ceph osd pool get "$name" crush_rule)
    if [[ ${rule#* } == "$CLASS_RULE"-* ]]; then
      class=${rule#* "$CLASS_RULE"-}
      [[ $over == rack || $class == *-host ]] || change "pool $name over hosts" class_over "$name" "${class%-*}" host
    elif [[ $over == rack && ${rule#* } != "$RACK_RULE" ]]; then
      change "pool $name over racks" ceph osd pool set "$name" crush_rule "$RACK_RULE"
    elif [[ $over == host && ${rule#* } == "$RACK_RULE" ]]; then
      change "pool $name over hosts" ceph osd pool set "$name" crush_rule replicated_rule
    fi
  done
}
