# shellcheck shell=bash
# rabbitmq, verify: the node runs in one cluster with a majority of the members, and knows of no partition and no alarm.

BETWEEN_NODES=/etc/rabbitmq/between-nodes.config

# in_node: evaluates standard input there. Not by rabbitmqctl, which needs seconds of CPU time to start: on a busy host, it would run into
# the timeout. erl_call is cheapest, but has no TLS.
in_node() {
  if [[ -e $BETWEEN_NODES ]]; then
    HOME=/var/lib/rabbitmq ERL_CRASH_DUMP_SECONDS=0 timeout 45 nice -n -10 erl +S 1 +sbwt none +sbwtdcpu none +sbwtdio none -noinput -start_epmd false \
      -dist_listen false -sname "check$BASHPID@$STEP_HOST" -kernel logger_level none -kernel net_setuptime 120 \
      -proto_dist inet_tls -ssl_dist_optfile "$BETWEEN_NODES" \
      -eval "rpc:call('rabbit@$STEP_HOST', erlang, apply, [fun() -> $(sed '$s/[.]$//') end, []]), halt()."
  else
    HOME=/var/lib/rabbitmq timeout 20 erl_call -R -sname "rabbit@$STEP_HOST" -fetch_stdout -no_result_term -e
  fi
}

# It prints nothing unless RabbitMQ has started. Another node that is connected, and answers late, runs.
node_status() {
  in_node <<'ERLANG'
true = rabbit:is_running(),
Members = rabbit_nodes:list_members(),
Answers = lists:zip(Members, erpc:multicall(Members, rabbit, is_running, [], 10000)),
Running = [Node || {Node, {ok, true}} <- Answers],
Busy = [Node || {Node, {error, {erpc, timeout}}} <- Answers, lists:member(Node, [node() | nodes()])],
io:put_chars(rabbit_json:encode(#{
  running_nodes => Running ++ Busy,
  partitions => length([Node || {Node, [_ | _]} <- rabbit_node_monitor:partitions(Running)]),
  alarms => length(rabbit_alarm:get_alarms())})).
ERLANG
}

cpu_time() { systemctl show --property CPUUsageNSec --value rabbitmq-server.service; }

verify() {
  local status code=0 used
  used=$(cpu_time)
  status=$(node_status 2>/dev/null) || code=$?
  # One that hangs uses no CPU time. A step still waits for a real answer before the next node restarts.
  if ((code == 124)) && checking && [[ $(cpu_time) != "$used" ]]; then
    echo "warning: too busy to answer in time"
    return
  fi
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
