# shellcheck shell=bash
# server-backup, start: this controller can open the repository, and mount it.

[[ -c /dev/fuse ]] || fail "expected /dev/fuse on $STEP_HOST, got none. Fix: modprobe fuse. In a lab, run ./cloud host reboot $STEP_HOST"
repository_ready /etc/openstack-ha/server-backup/restic server-backup serverBackups
