# shellcheck shell=bash
# rabbitmq, depart: the cluster and its queues no longer count the host that has left.

node=rabbit@$(param host)
members=$(rabbitmqctl --quiet --formatter json cluster_status </dev/null | jq -r '.disk_nodes[]') ||
  fail "expected RabbitMQ to list its nodes, got an error from rabbitmqctl cluster_status. Fix: see the log"
forget() { rabbitmqctl --quiet forget_cluster_node "$node" </dev/null; }
! grep -qxF "$node" <<<"$members" || change "forgot $node" wait_for 120 "RabbitMQ to forget $node" forget
