# shellcheck shell=bash
# nova, start: runs with its newest configuration. Then Nova forgets the compute hosts that are no longer in the plan. The servers
# of a dead one move to other hosts first.

mapfile -t files < <(param files)
mapfile -t units < <(param units)
healthy() { leaves_one; }
ready() { verify; }

# After an upgrade's halt, users get the API back first. On small hosts, all daemons together take several times as long.
if ! checking && ! systemctl is-active --quiet nova-api.service; then
  units_up nova-api.service "${files[@]}"
  wait_for "$START_SECONDS" "an answer of nova-api" answers "$(param urls | head -n 1)"
fi
units_running "${units[*]}" "${files[@]}"
verified "$START_SECONDS"

compute=$(param compute)
network=$(param network)
mapfile -t rbd_options < <(param rbd_options)

# unplanned_computes: a file with name, id, status and state of each compute host that Nova has and the plan has not.
unplanned_computes() {
  keystone_token "$(param identity)" nova nova service || return 1
  printf 'header = "X-OpenStack-Nova-API-Version: 2.53"\n' >>"$STEP_DIR/token"
  api "$compute/os-services?binary=nova-compute" |
    jq -r --slurpfile params "$STEP_DIR/params.json" '.services[] |
      select(.host | IN($params[0].computes[]) | not) | [.host, .id, .status, .state] | @tsv' >"$STEP_DIR/unplanned"
}

delete() { api "$1" --max-time 60 --request DELETE --output /dev/null; }

# servers_on HOST: one to a line.
servers_on() {
  api "$compute/servers/detail?all_tenants=1&host=$1" | jq -c '.servers[] | {id, image, ephemeral: .flavor.ephemeral, root: ."OS-EXT-SRV-ATTR:root_device_name",
    state: ."OS-EXT-STS:vm_state", task: (."OS-EXT-STS:task_state" // ""), power: ."OS-EXT-STS:power_state"}'
}

address_of() {
  api "$compute/os-hypervisors/detail?hypervisor_hostname_pattern=$1" |
    jq -er --arg host "$1" '.hypervisors[] | select(.service.host == $host).host_ip' ||
    fail "expected Nova to know the address of $1, got none. Fix: run \`./cloud up\` again"
}

is_down() { api "$compute/os-services?binary=nova-compute&host=$1" | jq -r '.services[0].state' | awk '{ print } END { exit $0 != "down" }'; }

# need_off HOST COUNT: no BMC can prove it, so the operator has to say it. The mark of instance HA doesn't count: it switches hosts on again.
need_off() {
  local address
  api "$compute/os-services?binary=nova-compute&host=$1" |
    jq -e '.services[0] | .forced_down and (.disabled_reason // "" | contains("openstack-ha") | not)' >/dev/null ||
    fail "expected $1 to be drained before it leaves the list of hosts, got $2 servers on it. Fix: if it is dead, cut its power, run \`openstack compute service set --disable --down $1 nova-compute\`, then \`./cloud up\` again. Otherwise put it back with state: drained"
  address=$(address_of "$1")
  ! fping -q "$address" || fail "expected $1 to be off, got an answer from $address. Fix: cut its power, then run \`./cloud up\` again"
}

# is_closed IMAGE: no QEMU has it open. Ceph forgets a dead one after 30 s.
is_closed() {
  local watchers
  watchers=$(timeout 20 rbd "${rbd_options[@]}" status --format json "$1" | jq -r '[.watchers[].address] | join(" ")') || return 1
  [[ -z $watchers ]] || {
    echo "$watchers has it open. Fix: cut the power of that host"
    return 1
  }
}

# destination SERVER: the part of a request that names a host which sees its disk. Any other would make a new one from the image.
destination() {
  local id disk pool
  id=$(jq -r .id <<<"$1")
  # A server from the snapshot of one on a volume has an image too. Nova goes by its root device.
  disk=$(api "$compute/servers/$id/os-volume_attachments" | jq -r --argjson server "$1" '.volumeAttachments as $attached |
    if $server.image != "" and ($server.root | IN($attached[].device | values) | not) then "disk"
    elif $server.ephemeral > 0 then "disk.eph0" else "" end') ||
    fail "expected Nova to list the volumes of server $id, got no answer. Fix: run \`./cloud up\` again"
  [[ -n $disk ]] || {
    echo '{}'
    return
  }
  for pool in $(jq -r '[.disks[] | select(startswith("rbd:"))[4:]] | unique[]' "$STEP_DIR/params.json"); do
    timeout 20 rbd "${rbd_options[@]}" info "$pool/${id}_$disk" >/dev/null || continue
    wait_for 60 "the disk of server $id closed" is_closed "$pool/${id}_$disk"
    api "$compute/os-services?binary=nova-compute" | jq -c --slurpfile params "$STEP_DIR/params.json" --arg disks "rbd:$pool" '
      [.services[] | select(.status == "enabled" and .state == "up") | {host}] |
      map(select([.host, $disks] | IN($params[0] | [.computes, .disks] | transpose[]))) as $fit |
      if $fit == . and . != [] then {} else $fit[] end' | shuf -n 1 | grep . ||
      fail "expected a compute host in service for server $id, got none. Fix: see \`openstack compute service list\`"
    return
  done
  fail "expected the disk of server $id in Ceph, got none. Fix: if it was on the dead host, delete the server, or let \`openstack server evacuate $id\` make a new disk from its image"
}

# evacuations HOST: the servers that another host is taking over.
evacuations() {
  api "$compute/os-migrations?source_compute=$1&migration_type=evacuation" |
    jq -r '.migrations[] | select(.status | IN("accepted", "pre-migrating")).instance_uuid'
}
evacuations_ended() {
  local moving
  moving=$(evacuations "$1") || return 1
  [[ -z $moving ]] || {
    echo "server ${moving%%$'\n'*} is still moving. Fix: run \`./cloud up\` again"
    return 1
  }
}

# evacuate HOST COUNT: all of its servers, or none if one can't move.
evacuate() {
  local servers server stuck id version where silent="expected Nova to list the servers left on $1, got no answer. Fix: run \`./cloud up\` again"
  need_off "$@"
  # Those of an earlier run. Both waits fit into the time of the lock.
  wait_for 120 "the end of the evacuations from $1" evacuations_ended "$1"
  servers=$(servers_on "$1") || fail "$silent"
  stuck=$(jq -rs 'map(select((.state | IN("active", "stopped", "error") | not) or (.task | test("migrat|resize|rebuild|delet"))) |
    "\(.id) (\(if .task == "" then .state else .task end))")[:5] | join(", ")' <<<"$servers")
  [[ -z $stuck ]] ||
    fail "expected servers on $1 that Nova can evacuate, got $stuck. Fix: delete them, or make sure that they run on no other host and run \`openstack server set --state error SERVER\`"
  while read -r server; do
    [[ -n $server ]] || continue
    where=$(destination "$server" </dev/null)
    # From 2.95 on, it arrives stopped. The power state 1 is "running".
    jq -r --arg where "$where" '[.id, if .state != "stopped" and .power == 1 then "2.94" else "2.95" end, $where] | @tsv' <<<"$server"
  done <<<"$servers" >"$STEP_DIR/moves"
  while read -r id version where; do
    api "$compute/servers/$id/action" --max-time 60 --request POST --header "OpenStack-API-Version: compute $version" \
      --header 'Content-Type: application/json' --data "{\"evacuate\":$where}" --output /dev/null ||
      fail "expected Nova to evacuate server $id, got an error. Fix: see \`openstack server evacuate $id\`"
  done <"$STEP_DIR/moves"
  wait_for 360 "the end of the evacuations from $1" evacuations_ended "$1"
  stuck=$(servers_on "$1" | jq -rs 'map(.id)[:5] | join(", ")') || fail "$silent"
  [[ -z $stuck ]] ||
    fail "expected the servers of $1 on other hosts, got $stuck still there. Fix: check that other hosts have room, then run \`./cloud up\` again"
}

# forget NAME ID STATUS STATE: in Nova, Placement, OVN and Neutron. Not while anything depends on it.
forget() {
  local address left provider agents agent drain="put it back with state: drained, run \`./cloud up\`, then remove it"
  left=$(api "$compute/servers/detail?all_tenants=1&host=$1" | jq '.servers | length') ||
    fail "expected Nova to list the servers left on $1, got no answer from its API. Fix: run \`./cloud up\` again"
  ((left == 0)) || change "evacuated $left servers of $1" evacuate "$1" "$left" </dev/null
  if [[ $3 != disabled && $4 != down ]]; then
    address=$(address_of "$1")
    ! fping -q "$address" || fail "expected $1 to be drained before it leaves the list of hosts, got it in service. Fix: $drain"
    # Nova needs a minute to notice that a host is off.
    wait_for 120 "Nova to report $1 as down" is_down "$1"
  fi
  # A migration that never ended leaves allocations in Placement. They would keep its record of the host, and the name from a new host.
  provider=$(api "$compute/os-hypervisors/detail?hypervisor_hostname_pattern=$1" | jq -r --arg host "$1" '[.hypervisors[] | select(.service.host == $host) | .id][0] // empty') ||
    provider=
  [[ -z $provider ]] || as nova nova-manage placement audit --delete --resource_provider "$provider" </dev/null || (($? == 4)) ||
    fail "expected Placement to have no allocations on $1, got an error from nova-manage placement audit. Fix: see the log"
  # A host that was drained has removed itself already.
  ovn-sbctl --timeout 30 --no-leader-only --if-exists chassis-del "$1" -- --if-exists destroy Chassis_Private "$1" ||
    fail "expected OVN to forget the chassis $1, got an error from ovn-sbctl. Fix: see the log"
  # Neutron's workers keep its agents in memory.
  agents=$(api "$network/v2.0/agents?host=$1&fields=id" | jq -r '.agents[].id') ||
    fail "expected Neutron to list the agents of $1, got no answer from its API. Fix: run \`./cloud up\` again"
  for agent in $agents; do
    delete "$network/v2.0/agents/$agent" ||
      fail "expected Neutron to forget the agent $agent of $1, got an error. Fix: \`openstack network agent delete $agent\`"
  done
  # Last, because the next `up` finds the host here if any of this failed. Its records in Placement and in the cell go, too.
  delete "$compute/os-services/$2" ||
    fail "expected Nova to forget $1, got an error. Fix: \`openstack compute service delete $2\`"
}

forget_unplanned() {
  local name id status state
  # Asked again under the lock: another controller may have done it a moment ago.
  wait_for 60 "Nova's list of compute hosts" unplanned_computes
  while IFS=$'\t' read -r name id status state; do
    change "forgot compute host $name" forget "$name" "$id" "$status" "$state"
  done <"$STEP_DIR/unplanned"
}

if ! checking; then
  wait_for "$START_SECONDS" "Nova's list of compute hosts" unplanned_computes
elif ! unplanned_computes >/dev/null; then
  : >"$STEP_DIR/unplanned"
fi
[[ ! -s $STEP_DIR/unplanned ]] || with_cluster_lock nova-hosts forget_unplanned
