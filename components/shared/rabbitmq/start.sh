# shellcheck shell=bash disable=SC2154
# rabbitmq, start: the node runs with its newest configuration in one cluster with all others, and OpenStack's accounts
# have their passwords.

ready() { verify; }

me=rabbit@$STEP_HOST
rejoin() { "$(param rejoin)" "$1" "$STEP_HOST"; }

# The cluster has a majority without this node. If the node is down, a restart takes nothing.
healthy() {
  local status all others
  status=$(timeout 20 rabbitmqctl --quiet --formatter json cluster_status 2>/dev/null </dev/null) || {
    # A node that is only slow still counts for the majority. The watchdog ends one that hangs.
    (($? == 124)) && ! disagrees || return 0
    echo "no answer from rabbitmqctl cluster_status"
    return 1
  }
  read -r all others < <(jq -r --arg me "$me" '"\(.disk_nodes | length) \(.running_nodes - [$me] | length)"' <<<"$status")
  ((all < 2 || 2 * others > all)) || {
    echo "$others of $((all - 1)) other nodes run"
    return 1
  }
}

mapfile -t files < <(param files)

# A node with a new cookie, or with TLS, waits for the others to have it too. So it must not hold the lock meanwhile.
if disagrees; then with_restart_lock() { "$@"; }; fi
units_running rabbitmq-server.service "${files[@]}"
checking || fingerprint "${agreed[@]}" | write_state started/rabbitmq-cluster
verified "$START_SECONDS"

mapfile -t certificates < <(param certificates)
# On a busy host, the node gives up on a slow handshake of rabbitmqctl.
read_certificates() {
  wait_for "$START_SECONDS" "RabbitMQ to read its certificate" rabbitmqctl --quiet eval \
    '[gen_server:call(Cache, {unconditionally_clear_pem_cache, self()}) || Cache <- [ssl_pem_cache, ssl_pem_cache_dist]].' </dev/null
}
((${#certificates[@]} == 0)) || reloaded rabbitmq-certificate read_certificates "${certificates[@]}"

read_definitions
accounts_ready

# The plan has no policies: the configuration defines the queues.
policies() { jq -r '.policies[] | [.vhost, .name] | @tsv' "$definitions"; }
clear_policy() {
  rabbitmqctl --quiet clear_policy -p "$1" "$2" </dev/null && return
  # The step of another host may have been faster.
  local left
  left=$(rabbitmqctl --quiet --formatter json list_policies -p "$1" </dev/null | jq -r '.[].name') ||
    fail "expected RabbitMQ to list its policies, got an error from rabbitmqctl list_policies. Fix: see the log"
  ! grep -qxF "$2" <<<"$left" || fail "expected RabbitMQ to delete the policy $2, got an error from rabbitmqctl clear_policy. Fix: see the log"
}
while IFS=$'\t' read -r vhost policy; do
  change "no policy $policy" clear_policy "$vhost" "$policy"
done < <(policies)

# Queues that were created while this node was not in the cluster have no copy here.
# The node itself says so in a moment, and rabbitmqctl needs seconds for each vhost.
has_all_queues() {
  [[ $(
    in_node 2>/dev/null <<'ERLANG'
Members = [Nodes || Queue <- rabbit_amqqueue:list(), #{nodes := Nodes} <- [amqqueue:get_type_state(Queue)]],
io:put_chars(atom_to_list(Members =/= [] andalso lists:all(fun(Nodes) -> lists:member(node(), Nodes) end, Members))).
ERLANG
  ) == true ]]
}
if [[ $(jq '.queues | length' "$definitions") != 0 ]] && ! has_all_queues; then
  missing=$(rejoin missing 2>/dev/null) || missing=
  [[ -z $missing ]] ||
    change "copies of $(wc -l <<<"$missing") queues" wait_for "$START_SECONDS" "a copy of every queue on $STEP_HOST" rejoin copy
fi
