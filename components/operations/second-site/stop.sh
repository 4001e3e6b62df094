# shellcheck shell=bash
# second-site, stop: the disks of this site's servers keep no snapshot for a next copy.

sweep() {
  openstack-ha-second-site sweep
  rm /usr/local/sbin/openstack-ha-second-site
}

[[ ! -e /usr/local/sbin/openstack-ha-second-site ]] || change "no snapshots for copies" with_cluster_lock second-site sweep
