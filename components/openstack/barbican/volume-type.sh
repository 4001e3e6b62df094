# shellcheck shell=bash
# barbican, verify: Cinder has the volume type `encrypted`. Pulumi's provider can't create one.

identity=$(param identity)
volumes=$(param volumes)

# A type can be there without its encryption: its creation is three requests.
type_encrypts() {
  local id
  id=$(api "$volumes/types" | jq -r '.volume_types[] | select(.name == "encrypted").id') && [[ -n $id ]] &&
    api "$volumes/types/$id/encryption" | jq --exit-status .provider >/dev/null
}

create_type() {
  admin_account "$identity"
  openstack volume type show encrypted >/dev/null || openstack volume type create --public encrypted >/dev/null
  openstack volume type set --property volume_backend_name=ceph --encryption-provider luks --encryption-cipher aes-xts-plain64 \
    --encryption-key-size 256 --encryption-control-location front-end encrypted ||
    fail "expected Cinder to create the volume type encrypted, got an error. Fix: see the log, then run \`./cloud up\` again"
}

# Another controller may have been first.
ensure_type() { type_encrypts || change "created the volume type encrypted" create_type; }

wait_for "$START_SECONDS" "Keystone" keystone_token "$identity" admin keystone-admin admin
type_encrypts || with_cluster_lock volume-type ensure_type
