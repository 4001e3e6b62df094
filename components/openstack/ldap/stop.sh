# shellcheck shell=bash
# ldap, stop: Keystone keeps a record of each user who has logged in. Without the directory it takes these for enabled users, whose tokens
# and application credentials would keep working, even if the directory had blocked them. With the directory, it ignores the records.

# A user whom the operator enables again becomes a local one.
left="enabled AND id IN (SELECT user_id FROM keystone.nonlocal_user) AND id NOT IN (SELECT user_id FROM keystone.local_user)"
count=$(sql_latest "SELECT COUNT(*) FROM keystone.user WHERE $left")
# Keystone's API would also delete their application credentials, for good.
((count == 0)) || change "disabled $count users of the directory" retry_transient_sql sql "UPDATE keystone.user SET enabled = 0 WHERE $left"

forget() {
  empty_cache
  rm -f "$STEP_STATE/started/keystone-ldap"
}
[[ $count == 0 && ! -e $STEP_STATE/started/keystone-ldap ]] || change "emptied Keystone's cache" forget
