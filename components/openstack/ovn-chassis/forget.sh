# shellcheck shell=bash
# ovn-chassis, depart: OVN has no gateway on the host that has left, so Neutron gives its routers another. A running one has removed itself.

host=$(param host)
ovn-sbctl --timeout 30 --no-leader-only --if-exists chassis-del "$host" -- --if-exists destroy Chassis_Private "$host" ||
  fail "expected OVN to forget the chassis $host, got an error from ovn-sbctl. Fix: see the log"

# Each of Neutron's workers keeps the agent in memory until it sees this key. Neutron's API deletes an agent in the same way.
global() { ovn-sbctl --timeout 30 --no-leader-only "$1" SB_Global . "${@:2}"; }
{ global set "external_ids:delete_agent=\"$host\"" && global remove external_ids delete_agent; } ||
  fail "expected Neutron to forget the agent of $host, got an error from ovn-sbctl. Fix: see the log"
