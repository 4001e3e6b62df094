# shellcheck shell=bash
# acme, notices: why the last renewal has failed.

has_vip && [[ -e $STEP_STATE/started/openstack-job-acme.timer ]] || exit 0
sql "SELECT error FROM openstack_ha.acme WHERE error != ''" |
  sed 's|.*|the renewal of the public certificate failed &. Fix: see /var/log/openstack-ha/acme-renew.log there. It is tried again each hour|' |
  for_each attention certificate
