# shellcheck shell=bash
# rabbitmq, depart: this node has a copy of every queue. A new queue has three, so one on five nodes could lose its majority with the host
# that leaves.

wait_for "$START_SECONDS" "a copy of every queue on $STEP_HOST" /usr/local/lib/openstack-ha/rabbitmq-rejoin.sh copy "$STEP_HOST"
