# shellcheck shell=bash
# restore, verify: Neutron and OVN agree again, and the backup's files are gone.

finish_cloud() {
  # OVN's part of a backup is some moments older than Neutron's, or is missing.
  [[ ! -e /etc/neutron/neutron.conf ]] || as neutron neutron-ovn-db-sync-util --config-file /etc/neutron/neutron.conf \
    --config-file /etc/neutron/plugins/ml2/ml2_conf.ini --ovn-neutron_sync_mode repair ||
    fail "expected Neutron to bring OVN up to date, got an error from neutron-ovn-db-sync-util. Fix: see the log"
  # The backup was taken before its own result was noted.
  sql "UPDATE openstack_ha.backups SET since = UNIX_TIMESTAMP(), good = IF(kind = 'backup', begun, good), error = NULL"
  # What Ceph's hosts have exchanged.
  openstack-ha-restic unlock --quiet
  openstack-ha-restic forget --quiet --tag "$(param tag)" --unsafe-allow-remove-all
}

finish() {
  [[ $(param leads) == false ]] || finish_cloud
  rm -r "$STEP_STATE/restore"
}

[[ ! -e $STEP_STATE/restore ]] || change "end of the restore" finish
