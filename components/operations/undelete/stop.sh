# shellcheck shell=bash
# undelete, stop: Ceph keeps no deleted disk.

empty() {
  openstack-ha-undelete empty
  rm /usr/local/sbin/openstack-ha-undelete
}

[[ ! -e /usr/local/sbin/openstack-ha-undelete ]] || change "no deleted disks" with_cluster_lock undelete empty
