# shellcheck shell=bash
# cinder-lvm, depart: Cinder lists no volume service for the former host's own disks. Those for Ceph are in a cluster.

retry_transient_sql sql "UPDATE cinder.services SET deleted = 1, deleted_at = UTC_TIMESTAMP()
  WHERE deleted = 0 AND COALESCE(cluster_name, '') = '' AND host LIKE '$(param host)@%'"
