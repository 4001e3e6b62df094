# shellcheck shell=bash disable=SC2154
# nova-compute, start, of a drained host: Nova schedules no new servers here, the present ones move to other hosts, and then the
# services stop. Running servers migrate live, one after the other. Another host takes over stopped ones once nova-compute is down here:
# their disks are in Ceph. The step fails before it moves anything if a server cannot move.

mapfile -t units < <(param units)

# send METHOD PATH JSON: if Nova refuses, print its reason.
send() {
  local reply
  reply=$(curl --silent --max-time 60 --config "$STEP_DIR/token" --request "$1" --header 'Content-Type: application/json' \
    --data "$3" --write-out '\n%{http_code}' "$compute/$2") || true
  [[ ${reply##*$'\n'} == 2?? ]] || {
    jq -r 'to_entries[0].value.message // empty' <<<"${reply%$'\n'*}" 2>/dev/null || true
    echo "HTTP ${reply##*$'\n'}"
    return 1
  }
}

# update JSON: Nova's record of this host's service.
update() {
  local reason
  reason=$(send PUT "os-services/$(record | jq -r .id)" "$1") ||
    fail "expected Nova to disable nova-compute on $STEP_HOST, got: ${reason//$'\n'/ }"
}
disable_service() { update "$(jq -nc --arg reason "$(param reason)" '{status: "disabled", disabled_reason: $reason}')"; }

# resized: servers that left this host by a resize. Until somebody confirms it, their owner can send them back. Like `servers`.
resized() {
  local waiting
  waiting=$(api "$compute/servers?all_tenants=1&status=VERIFY_RESIZE") || return 1
  api "$compute/os-migrations?source_compute=$STEP_HOST&status=finished" |
    jq -r --argjson waiting "$waiting" \
      '.migrations[].instance_uuid | select(IN($waiting.servers[].id)) | [., "VERIFY_RESIZE", "none"] | @tsv'
}

# migration_ended SERVER: it is on another host, or Nova has given up. A server that was off has no task for a moment before it gets
# its new host, so ask for the migration too.
migration_ended() {
  local here status
  here=$(servers) || {
    echo "Nova's API does not answer"
    return 1
  }
  here=$(grep "^$1" <<<"$here") || true
  [[ -z $here || $here == *$'\t'none ]] || {
    echo "it is ${here#*$'\t'}" | tr '\t' ' '
    return 1
  }
  status=$(api "$compute/os-migrations?instance_uuid=$1" | jq -r '.migrations | sort_by(.id) | last | .status // "unknown"') || true
  case $status in
    cancelled | error | failed) return 0 ;;
    completed | done | unknown) [[ -n $here ]] || return 0 ;;
  esac
  echo "its migration is ${status:-unknown to Nova}"
  return 1
}

# move ACTION SERVER...: one after the other.
move() {
  local action=$1 server reason
  shift
  for server in "$@"; do
    # A token may expire before the last server has moved.
    nova_api || fail "expected a token of Keystone to move server $server, got none. Fix: run \`./cloud up\` again"
    reason=$(send POST "servers/$server/action" "$action") ||
      fail "expected Nova to move server $server, got: ${reason//$'\n'/ }"
    wait_for "$(param guest_seconds)" "server $server on another host" migration_ended "$server"
    ! servers | grep -q "^$server" ||
      fail "expected server $server on another host, got it still on $STEP_HOST. Fix: check that other hosts have room (\`openstack server migration list --server $server\`, nova-compute.log), then run \`./cloud up\` again"
  done
}
take_over() {
  # Nova would notice by itself, later.
  update '{"forced_down": true}'
  move '{"evacuate": {}}' "$@"
}

# A server that was created or started meanwhile would lose its network here, or run a second time on another host, on the same disk.
none_runs() {
  local alive
  alive=$(virsh --quiet list --uuid) || fail "expected libvirt to list the servers that run on $STEP_HOST, got an error. Fix: see the log"
  [[ -z $alive ]] || {
    systemctl enable --quiet --now nova-compute.service
    fail "expected no running server on $STEP_HOST, got ${alive//$'\n'/ }. Fix: run \`./cloud up\` again; if its status is ERROR, first run \`openstack server set --state active\`"
  }
}

stop_units() {
  systemctl disable --quiet --now "$@" || fail "expected $* to stop, got: $(unit_problem "$1")"
}

# units_stopped UNIT...: now, and at the next boot.
units_stopped() {
  local unit running=()
  for unit in "$@"; do
    if systemctl is-active --quiet "$unit" || systemctl is-enabled --quiet "$unit" 2>/dev/null; then running+=("$unit"); fi
  done
  ((${#running[@]} == 0)) || change "stopped ${running[*]}" stop_units "${running[@]}"
}

nova_api >"$STEP_DIR/reason" || fail "cannot ask Nova for the servers on $STEP_HOST: $(<"$STEP_DIR/reason")"
{ known=$(record) && here=$(servers && resized); } || fail "cannot ask Nova for the servers on $STEP_HOST: its API does not answer"
with_status() { awk -F '\t' -v status="^($1)\$" '$2 ~ status { print $1 }' <<<"$here"; }

stuck=$(grep -vE $'\t(ACTIVE|PAUSED|SHUTOFF|ERROR)\tnone$' <<<"$here" | head -n 5 | tr '\t' ' ' | paste -sd ',' || true)
[[ -z $stuck ]] ||
  fail "expected servers on $STEP_HOST that can move, got $stuck. Fix: resume, unrescue, confirm or delete them, or wait for their tasks to end"

# If the service is disabled already, the operator's reason stays.
[[ -z $known || $(jq -r .status <<<"$known") == disabled ]] || change "disabled in Nova" disable_service
mapfile -t running < <(with_status 'ACTIVE|PAUSED')
((${#running[@]} == 0)) ||
  change "moved ${#running[@]} running servers" move '{"os-migrateLive": {"host": null, "block_migration": "auto"}}' "${running[@]}"
units_stopped nova-compute.service
checking || none_runs
mapfile -t off < <(with_status 'SHUTOFF|ERROR')
((${#off[@]} == 0)) || change "moved ${#off[@]} stopped servers" take_over "${off[@]}"
# OVN's controller then removes this host from the southbound database.
units_stopped "${units[@]}"
verified 60
