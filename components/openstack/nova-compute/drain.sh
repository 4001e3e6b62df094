# shellcheck shell=bash disable=SC2154
# nova-compute, start, of a drained host: Nova schedules no new servers here, the present ones move to other hosts, and then the
# services stop. Running servers migrate live and stopped ones cold, one after the other. Nova migrates no server in ERROR: another host
# takes it over once nova-compute is down here. The step fails before it moves anything if a server cannot move.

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

# unconfirmed TYPE: servers that left this host by a `resize` or a cold `migration`, and can still be sent back. Like `servers`.
unconfirmed() {
  local waiting
  waiting=$(api "$compute/servers?all_tenants=1&status=VERIFY_RESIZE") || return 1
  api "$compute/os-migrations?source_compute=$STEP_HOST&migration_type=$1&status=finished" |
    jq -r --argjson waiting "$waiting" \
      '.migrations[].instance_uuid | select(IN($waiting.servers[].id)) | [., "VERIFY_RESIZE", "none"] | @tsv'
}

# settled: no migration away from this host is under way. A cold one still needs nova-compute here when its server has left.
settled() {
  local moving
  nova_api || return 1
  moving=$(api "$compute/os-migrations?source_compute=$STEP_HOST" | jq -r '.migrations[] |
    select(.status | IN("cancelled", "completed", "confirmed", "done", "error", "failed", "reverted") | not) | .instance_uuid' | sort -u) ||
    return 1
  # Nova never ends the record of a migration whose host died, so ask the server too.
  local server task
  for server in $moving; do
    task=$(api "$compute/servers/detail?all_tenants=1&uuid=$server" | jq -r '.servers[]."OS-EXT-STS:task_state"') || return 1
    [[ $task != @(migrating|resize_*|rebuild*) ]] || {
      echo "server $server is in the task $task"
      return 1
    }
  done
}

# migration_ended SERVER: it is on another host, or Nova has given up. A server that was off has no task for a moment before it gets
# its new host, so ask for the migration too.
migration_ended() {
  local here status
  here=$(servers) || {
    # The token may have expired.
    ! nova_api || echo "Nova's API does not answer"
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
    completed | confirmed | done | finished | unknown) [[ -n $here ]] || return 0 ;;
  esac
  echo "its migration is ${status:-unknown to Nova}"
  return 1
}

# destinations SERVER: the part of a request that names a host, one to a line. If hosts keep disks in different ways, Nova must not
# choose: a host that doesn't find the server's disk makes a new one from the image.
destinations() {
  if jq -e '.alike == "all"' "$STEP_DIR/params.json" >/dev/null || only_volumes "$1"; then
    echo '{}'
  else
    api "$compute/os-services?binary=nova-compute" | jq -c --slurpfile params "$STEP_DIR/params.json" '.services[] |
      select(.status == "enabled" and .state == "up" and (.host | IN($params[0].alike[]))) | {host}' | shuf
  fi
}
only_volumes() { api "$compute/servers/$1" | jq -e '.server | .image == "" and .flavor.ephemeral == 0' >/dev/null; }

# move ACTION SERVER...: one after the other.
move() {
  local action=$1 server reason where left
  shift
  for server in "$@"; do
    # A token may expire before the last server has moved.
    nova_api || fail "expected a token of Keystone to move server $server, got none. Fix: run \`./cloud up\` again"
    for where in $(destinations "$server"); do
      reason=$(send POST "servers/$server/action" "$(jq -c --argjson where "$where" '.[] += $where' <<<"$action")") ||
        fail "expected Nova to move server $server, got: ${reason//$'\n'/ }"
      wait_for "$(param guest_seconds)" "server $server on another host" migration_ended "$server"
      left=$(servers) || fail "cannot ask Nova for the servers on $STEP_HOST: its API does not answer"
      grep -q "^$server" <<<"$left" || continue 2
    done
    fail "expected server $server on another host, got it still on $STEP_HOST. Fix: check that other hosts have room (\`openstack server migration list --server $server\`, nova-compute.log), then run \`./cloud up\` again"
  done
}

# has_status SERVER PATTERN
has_status() { api "$compute/servers/$1" | jq -e --arg status "^($2)\$" '.server.status | test($status)' >/dev/null; }

# confirm SERVER...: ends their cold migrations, unless Nova (resize_confirm_window) or the owner was faster.
confirm() {
  local server reason
  for server in "$@"; do
    wait_for 300 "server $server ready on its new host" has_status "$server" 'VERIFY_RESIZE|SHUTOFF|ACTIVE'
    reason=$(send POST "servers/$server/action" '{"confirmResize":null}') || echo "server $server: $reason" >&2
    wait_for 300 "the migration of server $server confirmed${reason:+ (${reason//$'\n'/ })}" has_status "$server" 'SHUTOFF|ACTIVE'
  done
}

move_cold() {
  local server
  for server in "$@"; do
    # Its owner may have started it meanwhile, and a cold migration would shut it down.
    has_status "$server" SHUTOFF || fail "expected server $server to be stopped, got another status. Fix: run \`./cloud up\` again"
    move '{"migrate": {}}' "$server"
    confirm "$server"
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
  # nova-compute ends by a signal if its shutdown takes too long. The host would then count as unhealthy.
  for unit in "$@"; do
    ! systemctl is-failed --quiet "$unit" || change "reset $unit" systemctl reset-failed "$unit"
  done
}

nova_api >"$STEP_DIR/reason" || fail "cannot ask Nova for the servers on $STEP_HOST: $(<"$STEP_DIR/reason")"
# An earlier run may have ended before its migration.
checking || wait_for "$(param guest_seconds)" "the end of the migrations from $STEP_HOST" settled
{ known=$(record) && here=$(servers && unconfirmed resize) && arrived=$(unconfirmed migration | cut -f 1); } ||
  fail "cannot ask Nova for the servers on $STEP_HOST: its API does not answer"
with_status() { awk -F '\t' -v status="^($1)\$" '$2 ~ status { print $1 }' <<<"$here"; }

stuck=$(grep -vE $'\t(ACTIVE|PAUSED|SHUTOFF|ERROR)\tnone$' <<<"$here" | head -n 5 | tr '\t' ' ' | paste -sd ',' || true)
[[ -z $stuck ]] ||
  fail "expected servers on $STEP_HOST that can move, got $stuck. Fix: resume, unrescue, confirm or delete them, or wait for their tasks to end"

mapfile -t stopped < <(with_status SHUTOFF)
mapfile -t broken < <(with_status ERROR)
# A cold migration needs nova-compute here.
if ! systemctl is-active --quiet nova-compute.service; then broken+=("${stopped[@]}") stopped=(); fi
for server in "${broken[@]}"; do
  [[ $(param disks) == rbd:* ]] || only_volumes "$server" ||
    fail "expected server $server to be able to migrate, because its disk is on $STEP_HOST. Fix: start nova-compute there; if the server is in ERROR, run \`openstack server stop $server\`"
done
if [[ $(jq -c .alike "$STEP_DIR/params.json") == '[]' ]]; then
  for server in $(with_status '.+'); do
    only_volumes "$server" ||
      fail "expected another compute host with disks like those of $STEP_HOST ($(param disks)) for server $server, got none. Fix: add one, or shelve the server"
  done
fi

# If the service is disabled already, the operator's reason stays.
[[ -z $known || $(jq -r .status <<<"$known") == disabled ]] || change "disabled in Nova" disable_service
for server in $arrived; do change "confirmed the migration of $server" confirm "$server"; done
mapfile -t running < <(with_status 'ACTIVE|PAUSED')
((${#running[@]} == 0)) ||
  change "moved ${#running[@]} running servers" move '{"os-migrateLive": {"host": null, "block_migration": "auto"}}' "${running[@]}"
((${#stopped[@]} == 0)) || change "moved ${#stopped[@]} stopped servers" move_cold "${stopped[@]}"
units_stopped nova-compute.service
checking || none_runs
((${#broken[@]} == 0)) || change "evacuated ${#broken[@]} servers" take_over "${broken[@]}"
# OVN's controller then removes this host from the southbound database.
units_stopped "${units[@]}"
verified 60
