# shellcheck shell=bash
# logs, notices: rsyslog has given up on the server for now.

run=$(systemctl show --property InvocationID --value openstack-ha-logs.service)
state=$(journalctl --quiet --output cat --lines 200 "_SYSTEMD_INVOCATION_ID=$run" | sed -nE "s/.*action 'shipping' (suspended|resumed).*/\1/p" | tail -n 1)
[[ $state != suspended ]] || attention logs "the log server takes no logs. Fix: see \`journalctl -u openstack-ha-logs\`"
