# shellcheck shell=bash
# server-backup, stop: Ceph keeps no snapshot for a next backup. The repository stays as it is.

sweep() {
  openstack-ha-server-backup sweep
  rm /usr/local/sbin/openstack-ha-server-backup
}

[[ ! -e /usr/local/sbin/openstack-ha-server-backup ]] || change "no snapshots for backups" with_cluster_lock server-backup sweep
