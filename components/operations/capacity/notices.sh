# shellcheck shell=bash
# capacity, notices: how full the compute hosts are, whether their servers fit after a loss, and what has been balanced.

[[ -e $STEP_STATE/started/openstack-ha-capacity.service ]] || exit 0
unchecked=$(journalctl --quiet --since -1h --output cat --unit openstack-ha-capacity | grep -c '^not checked') ||
  true
((unchecked == 0)) ||
  attention reserve "in the last hour, $unchecked requests on $STEP_HOST were not checked against the reserve. Fix: ./cloud logs $STEP_HOST capacity"
moved=$(last_day --unit openstack-job-balance | grep -c '^moved ') || true
((moved == 0)) || repaired "$STEP_HOST has moved $moved servers to even out the hosts"

has_vip || exit 0
lines=$(timeout 40 openstack-ha-capacity notices)
while IFS=$'\t' read -ra words; do
  ((${#words[@]} == 0)) || "${words[@]}"
done <<<"$lines"
