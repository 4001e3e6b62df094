# shellcheck shell=bash
# rabbitmq, depart: this node has a copy of every queue. One that is older than this node may have none here, and could lose its majority
# with the host that leaves.

wait_for "$START_SECONDS" "a copy of every queue on $STEP_HOST" "$(param rejoin)" copy "$STEP_HOST"
