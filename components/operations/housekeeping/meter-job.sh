# shellcheck shell=bash
# housekeeping, each minute: on the controller with the internal VIP.

has_vip || exit 0
# Not before the services have their tables. A database that is down has a check of its own, and the next run catches up.
ready=$(sql "SELECT service FROM openstack_ha.bootstraps") || exit 0
for service in $(param metered); do grep -qxF "$service" <<<"$ready" || exit 0; done
meter
