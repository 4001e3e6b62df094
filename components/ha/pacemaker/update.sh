# shellcheck shell=bash
# pacemaker and what it runs, update: the host leaves the cluster, and joins it again.

before_update() { systemctl stop pacemaker.service corosync.service; }
after_update() { start_units corosync.service pacemaker.service; }
