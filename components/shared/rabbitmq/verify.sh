# shellcheck shell=bash
# rabbitmq, verify: the node runs in one cluster with a majority of the members, and knows of no partition and no alarm.

# Not rabbitmqctl, which needs seconds of CPU time to start: on a busy host, it would run into the timeout.
# It prints nothing unless RabbitMQ has started.
node_status() {
  HOME=/var/lib/rabbitmq timeout 20 erl_call -R -sname "rabbit@$STEP_HOST" -fetch_stdout -no_result_term -e <<'ERLANG'
true = rabbit:is_running(),
Running = rabbit_nodes:list_running(),
io:put_chars(rabbit_json:encode(#{
  running_nodes => Running,
  partitions => length([Node || {Node, [_ | _]} <- rabbit_node_monitor:partitions(Running)]),
  alarms => length(rabbit_alarm:get_alarms())})).
ERLANG
}

verify() {
  local status
  status=$(node_status 2>/dev/null) || true
  [[ -n $status ]] || {
    echo "RabbitMQ does not answer on $STEP_HOST"
    return 1
  }
  local problems members
  members=$(jq -c .members "$STEP_DIR/params.json")
  problems=$(jq -r --argjson members "$members" '
    ($members | map("rabbit@" + .)) as $wanted
    | ($wanted - .running_nodes) as $missing
    | [ (if ($missing | length) * 2 >= ($wanted | length) then "not running: " + ($missing | join(", ")) else empty end),
        (if .partitions > 0 then "partitions are known" else empty end),
        (if .alarms > 0 then "alarms are raised" else empty end) ]
    | join("; ")' <<<"$status")
  [[ -z $problems ]] || {
    echo "RabbitMQ: $problems"
    return 1
  }
  jq -r --argjson members "$members" \
    '"\(.running_nodes | length) of \($members | length) nodes"' <<<"$status"
}
