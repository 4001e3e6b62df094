# shellcheck shell=bash
# rabbitmq, update: it loads code while it runs, so it stops first. Its queues get other leaders before that.

before_update() {
  if [[ $(param alone) == false ]] && systemctl is-active --quiet rabbitmq-server.service; then
    rabbitmq-upgrade --quiet await_online_quorum_plus_one --timeout $((120 * TIME_FACTOR)) ||
      fail "expected each queue to have a majority without $STEP_HOST, got none. Fix: ./cloud drift --repair"
    rabbitmq-upgrade --quiet drain
  fi
  systemctl stop rabbitmq-server.service
}
after_update() { start_units rabbitmq-server.service; }
