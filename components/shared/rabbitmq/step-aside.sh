# shellcheck shell=bash
# rabbitmq, bootstrap: the witness starts after the controllers. If they can't talk to it, they must not wait for it as the last node that ran.

if disagrees && systemctl is-active --quiet rabbitmq-server.service; then
  change "stopped rabbitmq-server.service" systemctl stop rabbitmq-server.service
fi
