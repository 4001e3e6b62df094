# shellcheck shell=bash
# restore, start: OVN's clients on the other hosts refuse a database that is older than what they have seen. nova-compute is left
# running: at its start, it would boot the servers that have moved away since the backup.

reconnect() {
  ! systemctl is-active --quiet ovn-controller.service || timeout 60 ovn-appctl -t ovn-controller sb-cluster-state-reset
  ! systemctl is-active --quiet neutron-ovn-metadata-agent.service || systemctl restart neutron-ovn-metadata-agent.service
  param tag | write_state started/restore
}

is_noted restore "$(param tag)" || change "connected to the restored OVN" reconnect
