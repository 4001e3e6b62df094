# shellcheck shell=bash
# rabbitmq: whether the node runs with another cookie, or another kind of connection to the others, than its files have.

mapfile -t agreed < <(param agreed)

disagrees() {
  if [[ -e $STEP_STATE/started/rabbitmq-cluster ]]; then ! is_noted rabbitmq-cluster "$(fingerprint "${agreed[@]}")"; else [[ -e /etc/rabbitmq/between-nodes.config ]]; fi
}
