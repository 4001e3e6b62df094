# shellcheck shell=bash
# rabbitmq, depart: the cluster and its queues no longer count the host that has left.

node=rabbit@$(param host)
is_forgotten() {
  local members
  members=$(rabbitmqctl --quiet --formatter json cluster_status </dev/null | jq -er '.disk_nodes[]') || return 1
  ! grep -qxF "$node" <<<"$members"
}
# A try that fails may have removed the node.
forget() { rabbitmqctl --quiet forget_cluster_node "$node" </dev/null || is_forgotten; }
is_forgotten || change "forgot $node" wait_for 120 "RabbitMQ to forget $node" forget
