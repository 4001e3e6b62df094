# shellcheck shell=bash
# second-site, notices: copies that are late, and servers that wait.

has_vip && [[ -e $STEP_STATE/started/openstack-ha-second-site.service ]] || exit 0
lines=$(timeout 40 openstack-ha-second-site notices)
for_each output <<<"$lines"
