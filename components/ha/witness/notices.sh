# shellcheck shell=bash
# witness, notices: a room that it doesn't talk to.

[[ $(nft list set inet openstack_ha_referee hosts 2>/dev/null) != *elements* ]] ||
  echo "the rooms don't reach each other, so the cloud runs in one of them. Fix: repair the link between them" | for_each attention rooms
last_day --unit openstack-ha-referee | sed -n '/takes part again$/p' | counted | for_each repaired
