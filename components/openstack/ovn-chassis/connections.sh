# shellcheck shell=bash disable=SC2154
# ovn-chassis, start: no port or router takes more than its share of the connection table. Each has a zone there.

table=/etc/sysctl.d/90-openstack-ha-connections.conf
size_table() { sysctl --quiet --load "$table"; }
[[ ! -e $table ]] || reloaded connection-table size_table "$table"

# OVN's controller creates the record of the datapath.
limit=$(param connections)
ovs-vsctl --timeout 10 list-zone-limits "$datapath" | grep -x "Default, Limit: $limit" >/dev/null ||
  change "$limit connections for each port" wait_for 60 "the datapath $datapath" ovs-vsctl --timeout 10 set-zone-limit "$datapath" default "$limit"
