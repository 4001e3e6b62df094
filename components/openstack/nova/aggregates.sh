# shellcheck shell=bash disable=SC2016 # jq has variables too
# nova, verify: Nova has the planned aggregates, and the hosts of a group have its trait in Placement. Aggregates without the mark are the
# operator's. One request at a time: the schedulers lose a host if two join an aggregate at once.

compute=$(param compute)
placement=$(param placement)
mark=$(param mark)

# ask METHOD URL [JSON]: the answer. The step fails with the API's reason.
ask() {
  local reply
  reply=$(curl --silent --fail-with-body --max-time 60 --config "$STEP_DIR/token" --request "$1" \
    --header 'OpenStack-API-Version: compute 2.53, placement 1.18' --header 'Content-Type: application/json' ${3:+--data "$3"} "$2") ||
    fail "expected $1 $2 to succeed, got: $(jq -er 'first(.. | .message? // .detail? // empty)' <<<"$reply" 2>/dev/null || echo no answer). Fix: correct that, then run \`./cloud up\` again"
  printf '%s\n' "$reply"
}

read_aggregates() { api "$compute/os-aggregates" >"$STEP_DIR/aggregates"; }
connect() { keystone_token "$(param identity)" nova nova service && read_aggregates; }

# compare FILTER: jq, with the aggregates by name: those of Nova, those of Nova with the mark, and those of the plan.
compare() {
  jq -r --slurpfile params "$STEP_DIR/params.json" --arg mark "$mark" --arg name "${2-}" '
    INDEX(.aggregates[]; .name) as $found
    | ($found | map_values(select(.metadata[$mark]))) as $marked
    | reduce ($params[0].properties[] | capture("(?s)(?<name>[^ ]+) (?<key>[^=]+)=(?<value>.*)")) as $each
        ({}; .[$each.name].metadata[$each.key] = $each.value)
    | map_values(.hosts = [])
    | reduce ($params[0].members[] / " ") as [$of, $host, $state] (.; .[$of].hosts += [$host] | .[$of].states[$host] = $state)
    | . as $planned | '"$1" "$STEP_DIR/aggregates"
}

# each FUNCTION FILTER: with the words of each line that `compare` prints.
each() {
  local lines words
  lines=$(compare "$2")
  [[ -n $lines ]] || return 0
  while read -ra words; do "$1" "${words[@]}" </dev/null; done <<<"$lines"
  wait_for 60 "Nova's list of aggregates" read_aggregates
}

url_of() { echo "$compute/os-aggregates/$(compare '$found[$name].id' "$1")"; }
act() { ask POST "$(url_of "$1")/action" "$2"; }

refuse_foreign() {
  fail "expected no other aggregate named $1, got one with hosts. Fix: rename it, or let the stack take it over with \`openstack aggregate set --property $mark=yes $1\`"
}

need_empty() {
  local count
  count=$(ask GET "$compute/servers?all_tenants=1&host=$1" | jq '.servers | length')
  ((count == 0)) ||
    fail "expected no servers on $1, whose availability zone changes, got $count. Fix: undo the change, or drain the host until \`./cloud up\` has moved it"
}

create() { change "aggregate $1" ask POST "$compute/os-aggregates" "{\"aggregate\": {\"name\": \"$1\"}}"; }
delete() { change "no aggregate $1" ask DELETE "$(url_of "$1")"; }
leave() { change "$2 left $1" act "$1" "{\"remove_host\": {\"host\": \"$2\"}}"; }

set_properties() {
  change "properties of $1" act "$1" \
    "$(compare '{set_metadata: {metadata: (($found[$name].metadata // {} | map_values(null)) + $planned[$name].metadata)}}' "$1")"
}

# providers [QUERY]: "HOST UUID" of each compute host. Placement has the system's host name, which may have a domain and capitals.
providers() {
  ask GET "$placement/resource_providers${1:+?$1}" |
    jq -r '.resource_providers[] | select(.parent_provider_uuid | not) | "\(.name | ascii_downcase | split(".")[0]) \(.uuid)"'
}
provider_of() { providers | awk -v host="$1" '$1 == host { print $2 }'; }

# join AGGREGATE HOST STATE: Nova may never have seen a host that is absent or drained.
join() {
  local provider=known
  [[ $3 == active ]] || provider=$(provider_of "$2")
  [[ -z $provider ]] || change "$2 joined $1" act "$1" "{\"add_host\": {\"host\": \"$2\"}}"
}

# edit_traits PROVIDER +|- TRAIT: Placement refuses it if a server was placed there since the first request.
edit_traits() {
  local url=$placement/resource_providers/$1/traits edited
  edited=$(ask GET "$url" | jq -c --arg trait "$3" ".traits |= (. $2 [\$trait] | unique)") &&
    api "$url" --request PUT --header 'OpenStack-API-Version: placement 1.18' --header 'Content-Type: application/json' --data "$edited"
}

# set_trait TRAIT HOST...: these hosts have it, and no others.
set_trait() {
  local trait=$1 exists have='' host provider sign
  shift
  exists=$(ask GET "$placement/traits?name=in:$trait" | jq '.traits | length')
  if ((exists)); then
    have=$(providers "required=$trait" | cut -d ' ' -f 1)
  else
    change "trait $trait" ask PUT "$placement/traits/$trait"
  fi
  for host in $(printf '%s\n' "$have" "$@" | sort | uniq -u); do
    if [[ " $* " == *" $host "* ]]; then sign=+; else sign=-; fi
    provider=$(provider_of "$host")
    [[ -z $provider ]] ||
      change "$host $sign$trait" wait_for 60 "new traits of $host in Placement" edit_traits "$provider" "$sign" "$trait"
  done
}

converge() {
  # Again, because another controller may have had the lock.
  wait_for 60 "Nova's list of aggregates" read_aggregates
  # An interrupted run can leave an empty one without the mark.
  each refuse_foreign 'keys[] | select(($found[.].hosts | length) > 0 and ($marked[.] | not))'
  checking || each need_empty '[$planned, $marked | map(select(.metadata.availability_zone) | [.metadata.availability_zone] + (.hosts[] | [.]))]
    | .[0] - .[1] + (.[1] - .[0]) | map(.[1]) | unique[]'
  each create 'keys[] | select($found[.] | not)'
  each set_trait '($marked | map_values(.hosts = [])) + $planned | .[] | [.metadata[$mark]] + .hosts | join(" ") | select(startswith("CUSTOM_"))'
  each leave '$marked[] | "\(.name) \((.hosts - ($planned[.name].hosts // []))[])"'
  each set_properties 'keys[] | select($found[.].metadata != $planned[.].metadata)'
  each join 'keys[] as $of | .[$of] | (.hosts - ($found[$of].hosts // []))[] as $host | "\($of) \($host) \(.states[$host])"'
  each delete '$marked | keys[] | select($planned[.] | not)'
}

wait_for "$START_SECONDS" "Nova's list of aggregates" connect
[[ $(compare '$marked + $planned | length') == 0 ]] || with_cluster_lock nova-aggregates converge
