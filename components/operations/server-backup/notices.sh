# shellcheck shell=bash
# server-backup, notices: backups that are overdue, and servers that can have none.

has_vip && [[ -e $STEP_STATE/started/openstack-job-server-backup.timer ]] || exit 0
lines=$(timeout 40 openstack-ha-server-backup notices)
for_each output <<<"$lines"
