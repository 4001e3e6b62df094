# shellcheck shell=bash
# logs, notices: rsyslog has no connection to the server.

process=$(systemctl show --property MainPID --value openstack-ha-logs.service)
[[ $(ss --tcp --processes --numeric state established) == *"pid=$process,"* ]] ||
  attention logs "the log server takes no logs. Fix: see \`journalctl -u openstack-ha-logs\`"
