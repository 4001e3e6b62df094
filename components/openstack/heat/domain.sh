# shellcheck shell=bash
# heat, verify: Keystone has the domain of the users that stacks create, and its administrator has the newest password.

identity=$(param identity)

domain_works() (
  export OS_AUTH_URL=$identity OS_DOMAIN_NAME=heat OS_IDENTITY_API_VERSION=3 OS_INTERFACE=internal OS_PASSWORD \
    OS_USERNAME=heat_domain_admin OS_USER_DOMAIN_NAME=heat
  OS_PASSWORD=$(secret heat-domain-admin)
  openstack token issue >/dev/null 2>&1
)

set_password() {
  local user
  user=$(openstack user show --domain heat --format value --column id heat_domain_admin) &&
    jq -n --rawfile password "$(secret_file heat-domain-admin)" '{user: {password: $password}}' |
    api "$identity/users/$user" --request PATCH --header 'Content-Type: application/json' --data @- --output /dev/null
}

create_domain() {
  admin_account "$identity"
  { openstack role create --or-show heat_stack_user && heat-keystone-setup-domain && set_password; } ||
    fail "expected Heat's domain in Keystone, got an error. Fix: see the log, then run \`./cloud up\` again"
}

# Another controller may have been first.
ensure_domain() { domain_works || change "set up Keystone's domain heat" create_domain; }

wait_for "$START_SECONDS" "Keystone" keystone_token "$identity" admin keystone-admin admin
domain_works || with_cluster_lock heat-domain ensure_domain
domain=$(api "$identity/domains?name=heat" | jq -r '.domains[0].id')
never_locked_out "$identity" "name=heat_domain_admin&domain_id=$domain"
