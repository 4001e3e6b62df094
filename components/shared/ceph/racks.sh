# shellcheck shell=bash
# ceph: racks in the CRUSH map. Buckets and rules that an operator has made stay while the plan has no racks.

RACK_RULE=openstack-ha-racks
# Two rooms are two racks, with two copies in each.
ROOM_RULE=openstack-ha-rooms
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
    elif [[ -z $domain && $parent == rack_* ]] && has_own_rule; then
      change "$host in no rack" move_host "$host"
    fi
  done
}

move_host() {
  ceph osd crush add-bucket "$1" host
  ceph osd crush move "$1" root=default "${@:2}"
}

has_rule() { ceph osd crush rule ls | grep -xF "$1" >/dev/null; }
has_own_rule() { has_rule "$RACK_RULE" || has_rule "$ROOM_RULE"; }

# plain_rule host|rack|room: the one for all classes of OSDs.
plain_rule() {
  case $1 in
    host) echo replicated_rule ;;
    rack) echo "$RACK_RULE" ;;
    room) echo "$ROOM_RULE" ;;
  esac
}

# add_room_rule NAME [CLASS]: Ceph has no command for a rule with two levels. It fails if the map has changed meanwhile.
add_room_rule() {
  local map=$STEP_DIR/crush version id
  ! has_rule "$1" || return 0
  version=$(ceph osd getcrushmap -o "$map" 2>&1) &&
    id=$(ceph osd crush rule dump | jq 'map(.rule_id) | max + 1') &&
    crushtool --decompile "$map" -o "$map.txt" || return
  printf '%s\n' "rule $1 {" "id $id" "type replicated" "step take default${2:+ class $2}" \
    "step choose firstn 2 type rack" "step chooseleaf firstn 2 type host" "step emit" "}" >>"$map.txt"
  crushtool --compile "$map.txt" -o "$map" && ceph osd setcrushmap -i "$map" "$version"
}

# make_rule NAME host|rack|room [CLASS]
make_rule() {
  if [[ $2 == room ]]; then
    wait_for 60 "the CRUSH rule $1" add_room_rule "$1" "${@:3}"
  else
    ceph osd crush rule create-replicated "$1" default "${@:2}"
  fi
}

make_plain_rule() {
  # By default Ceph never copies a whole rack's data again, even if the rack is one dead host.
  [[ $1 != rack ]] || ceph config set mon mon_osd_down_out_subtree_limit root
  make_rule "$(plain_rule "$1")" "$1"
}

# class_over POOL CLASS host|rack|room
class_over() {
  make_rule "$CLASS_RULE-$2-$3" "$3" "$2"
  ceph osd pool set "$1" crush_rule "$CLASS_RULE-$2-$3"
}

# spread_pools host|rack|room POOL...
spread_pools() {
  local over=$1 plain name rule class
  shift
  plain=$(plain_rule "$over")
  if [[ $over == host ]]; then
    has_own_rule || return 0
  else
    has_rule "$plain" || change "CRUSH rule for ${over}s" make_plain_rule "$over"
  fi
  for name; do
    rule=$(ceph osd pool get "$name" crush_rule)
    rule=${rule#* }
    if [[ $rule == "$CLASS_RULE"-* ]]; then
      class=${rule#"$CLASS_RULE"-}
      [[ $over != host || $class == *-host ]] || change "pool $name over hosts" class_over "$name" "${class%-*}" host
    elif [[ $rule != "$plain" && ($over != host || $rule == @("$RACK_RULE"|"$ROOM_RULE")) ]]; then
      change "pool $name over ${over}s" ceph osd pool set "$name" crush_rule "$plain"
    fi
  done
}
