# shellcheck shell=bash
# designate, verify: its database has the plan's name servers, and this host's BIND has the catalog of zones.

update_pool() {
  as designate designate-manage pool update --file "$(param pool)" ||
    fail "expected Designate to accept its name servers, got an error. Fix: see the log, then run \`./cloud up\` again"
}
STEP_SERVICE=designate-pool bootstrapped "$(fingerprint "$(param pool)")" update_pool

has_catalog() { rndc zonestatus "$(param catalog)"; }
# BIND asked before there was one, and would wait for minutes.
has_catalog &>/dev/null || change "catalog of zones" rndc retransfer "$(param catalog)"
wait_for 120 "the catalog of zones in BIND" has_catalog
