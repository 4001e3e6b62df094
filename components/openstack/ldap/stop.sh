# shellcheck shell=bash
# ldap, stop: the directory's users are locked out.

# shellcheck disable=SC2119 # no domain stays
lock_out

forget() {
  empty_cache
  rm -f "$STEP_STATE/started/keystone-ldap"
}
[[ ! -e $STEP_STATE/started/keystone-ldap ]] || change "emptied Keystone's cache" forget
