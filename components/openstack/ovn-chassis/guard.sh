#!/bin/bash
# Keep servers from sending with the address of a host. Open vSwitch forgets its flows when it stops, so its unit runs this.
#
#   guard.sh replace-flows|diff-flows FILE    FILE has a line `BRIDGE SENDER...` for each physical network
set -euo pipefail

while read -r bridge senders; do
  if [[ $bridge == '#' ]] || ! ovs-vsctl --timeout 30 br-exists "$bridge"; then continue; fi
  {
    echo priority=0,actions=NORMAL
    for sender in $senders; do echo "priority=10,ip,nw_src=$sender,actions=drop"; done
    # Hosts may send to servers. start.sh gives the physical port this number.
    echo priority=20,in_port=1,actions=NORMAL
  } | ovs-ofctl --timeout 30 "$1" "$bridge" /dev/stdin
done <"$2"
