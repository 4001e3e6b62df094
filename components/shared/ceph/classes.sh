# shellcheck shell=bash
# ceph, verify: each pool is on the OSDs of its device class. Without classes, rules that an operator has chosen stay.

# shellcheck source=racks.sh
. /usr/local/lib/openstack-ha/ceph/racks.sh
# shellcheck source=trash.sh
. /usr/local/lib/openstack-ha/ceph/trash.sh

over=$(param failure_domain)
each_room=
[[ $over != room ]] || each_room=", two in each room,"

# place_pool POOL CLASS
place_pool() {
  local places
  places=$(ceph osd crush tree --show-shadow --format json | jq --arg type "$over" --arg class "~$2" '
    .nodes | INDEX(.id) as $all | def has_osd: (.crush_weight // 0) > 0 or any(.children[]?; $all[tostring] | has_osd);
    def places($type): map(select(.type == $type and (.name | endswith($class)) and has_osd));
    if $type == "room" then [places("rack")[] | .children | map($all[tostring]) | places("host")[:2][]] else places($type) end | length')
  ((places >= $(param size))) ||
    fail "expected OSDs of the class $2 in $(param size) ${over/room/host}s${each_room} for the pool $1, got $places. Fix: see \`ceph osd tree\`, and correct deviceClass or hosts[].osds"
  class_over "$1" "$2" "$over"
}

if [[ $(param leads) == true ]]; then
  declare -A classes=()
  while read -r pool class; do classes[$pool]=$class; done < <(param classes)
  # Ceph's autoscaler stops while one pool spans the classes of others.
  classes[.mgr]=${classes[images]:-}
  plain=$(plain_rule "$over")
  rules=$({ ceph osd crush rule dump && ceph_pools; } | jq -rs '(.[0] | INDEX(.rule_id)) as $all | .[1][] | "\($all["\(.crush_rule)"].rule_name) \(.pool_name)"')
  while read -r rule pool; do
    class=${classes[$pool]:-}
    if [[ -n $class && $rule != "$CLASS_RULE-$class-$over" ]]; then
      change "pool $pool on $class" place_pool "$pool" "$class"
    elif [[ -z ${classes[images]:-} && $rule == "$CLASS_RULE"-* ]]; then
      change "pool $pool on all OSDs" ceph osd pool set "$pool" crush_rule "$plain"
    fi
  done <<<"$rules"
  # The manager creates it. With most of its copies in a lost room, it would stop.
  if [[ $over == room && $rules == *" .mgr"* ]]; then
    spread_pools room .mgr
    [[ $(ceph osd pool get .mgr size) == "size: $(param size)" ]] || change "size of pool .mgr" ceph osd pool set .mgr size "$(param size)"
  fi
  # A running manager moves there at its next start.
  address=$(param metrics_address)
  [[ -z $address || $(ceph config get mgr mgr/prometheus/server_addr) == "$address" ]] ||
    change "metrics on $address" ceph config set mgr mgr/prometheus/server_addr "$address" --force
  if [[ $(param metrics) == true ]] && ! ceph mgr dump | jq -e '.modules | index("prometheus")' >/dev/null; then
    # Without --force, it refuses while a manager is still starting.
    change "module prometheus" ceph mgr module enable prometheus --force
  fi
  for pool in $(param purged); do purge_trash "$pool"; done
fi
