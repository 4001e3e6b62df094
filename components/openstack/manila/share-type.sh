# shellcheck shell=bash
# manila, verify: it has its default share type. Pulumi's provider can't create one.

types() { api "$(param types)" --header 'X-OpenStack-Manila-API-Version: 2.60' "$@"; }

create_type() {
  jq -n --arg name "$(param name)" '{share_type: {$name, extra_specs:
    {driver_handles_share_servers: "False", snapshot_support: "True", create_share_from_snapshot_support: "True"}}}' | types --json @-
}

ensure_type() {
  local found
  found=$(types | jq -r '.share_types[].name') || fail "expected Manila's share types, got an error. Fix: see /var/log/manila/manila-api.log"
  grep -qxF "$(param name)" <<<"$found" || change "share type $(param name)" create_type
}

wait_for "$START_SECONDS" Keystone keystone_token "$(param identity)" admin keystone-admin admin
wait_for "$START_SECONDS" "Manila's share types" types --output /dev/null
with_cluster_lock share-type ensure_type
