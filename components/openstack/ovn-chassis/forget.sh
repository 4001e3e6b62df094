# shellcheck shell=bash
# ovn-chassis, depart: OVN has no gateway on the host that has left, so Neutron gives its routers another. A running one has removed itself.

host=$(param host)
ovn-sbctl --timeout 30 --no-leader-only --if-exists chassis-del "$host" -- --if-exists destroy Chassis_Private "$host" ||
  fail "expected OVN to forget the chassis $host, got an error from ovn-sbctl. Fix: see the log"
