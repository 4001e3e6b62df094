# shellcheck shell=bash disable=SC2154
# ldap, verify: this host's Keystone can search the directory.

verify() {
  local domain
  as_admin || return 1
  if ! domain=$(domain_id) || ! api "$identity/users?domain_id=$domain&name=openstack-ha-check" >/dev/null; then
    echo "Keystone can't search the directory. Fix: check ldap.urls, ldap.authority and the secret ldap-bind, and see /var/log/keystone/keystone.log"
    return 1
  fi
}
