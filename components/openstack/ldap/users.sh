# shellcheck shell=bash
# ldap: what Keystone keeps of a directory's users.

# It remembers users for ten minutes, wherever it had found them. A memcached that is down starts empty.
empty_cache() {
  local server
  for server in $(param memcached); do
    [[ $(printf 'flush_all\r\nquit\r\n' | socat -t 10 -T 10 - "TCP:$server,connect-timeout=10") == OK* ]] ||
      echo "memcached at $server does not answer, and was not emptied" >&2
  done
}

# lock_out [DOMAIN]: the users of all other domains. Keystone keeps a record of each user who has logged in. Without the directory it takes
# these for enabled users, whose tokens and application credentials would keep working, even if the directory had blocked them. With the
# directory, it ignores the records.
lock_out() {
  local count left="enabled AND id IN (SELECT user_id FROM keystone.nonlocal_user)"
  # A user whom the operator enables again becomes a local one.
  left+=" AND id NOT IN (SELECT user_id FROM keystone.local_user)"
  left+=" AND domain_id NOT IN (SELECT id FROM keystone.project WHERE is_domain AND name = '${1-}')"
  count=$(sql_latest "SELECT COUNT(*) FROM keystone.user WHERE $left")
  ((count == 0)) || change "disabled $count users of a former directory" disable_users "$left"
}

# Keystone's API would also delete their application credentials, for good.
disable_users() {
  retry_transient_sql sql "UPDATE keystone.user SET enabled = 0 WHERE $1"
  empty_cache
}
