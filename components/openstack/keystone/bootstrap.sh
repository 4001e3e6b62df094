# shellcheck shell=bash
# keystone, bootstrap: database, schema, the admin account, the region and Keystone's own endpoints, by which clients find the API that
# registers the other services. The first controller creates them for the whole cluster.

bootstrap_keystone() {
  manage_schema retry_transient_sql keystone-manage db_sync ||
    fail "expected Keystone's schema, got an error from keystone-manage db_sync. Fix: see the log"
  # By its environment: an argument would show in the process list.
  OS_BOOTSTRAP_PASSWORD=$(secret keystone-admin) retry_transient_sql keystone-manage bootstrap \
    --bootstrap-username admin \
    --bootstrap-project-name admin \
    --bootstrap-admin-url "$(param internal)" \
    --bootstrap-internal-url "$(param internal)" \
    --bootstrap-public-url "$(param public)" \
    --bootstrap-region-id "$(param region)" ||
    fail "expected the admin account, got an error from keystone-manage bootstrap. Fix: see the log"
  # After a rotation: encrypt what is stored with the new primary key, before the oldest key is removed.
  [[ $(param credentials) == 1 ]] || keystone-manage credential_migrate --keystone-user keystone --keystone-group keystone ||
    fail "expected stored credentials under the new key, got an error from keystone-manage credential_migrate. Fix: see the log"
}

database_ready keystone keystone-db
bootstrapped "$(param internal) $(param public) $(param region) $(param release) $(jq '."keystone-admin"' "$STEP_DIR/secret-versions.json") $(param credentials)" \
  bootstrap_keystone keystone

# Somebody may have edited its endpoints or removed a role. Another run restores them.
identity() {
  sql "SELECT CONCAT(interface, ' ', url) FROM endpoint JOIN service ON service.id = service_id
      WHERE type = 'identity' AND region_id = '$(param region)' ORDER BY interface;
    SELECT name FROM role WHERE domain_id = '<<null>>' AND name IN ('admin', 'member', 'reader', 'service') ORDER BY name" --database=keystone
}
wanted=$(printf '%s\n' "admin $(param internal)" "internal $(param internal)" "public $(param public)" admin member reader service)
repair_identity() { [[ $(identity) == "$wanted" ]] || bootstrap_keystone; }
[[ $(identity) == "$wanted" ]] || change "endpoints and roles of identity" with_cluster_lock bootstrap-keystone repair_identity
