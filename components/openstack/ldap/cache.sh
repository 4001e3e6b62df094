# shellcheck shell=bash
# ldap: Keystone remembers users for ten minutes, wherever it had found them.

# A memcached that is down starts empty.
empty_cache() {
  local server
  for server in $(param memcached); do
    [[ $(printf 'flush_all\r\nquit\r\n' | socat -t 10 -T 10 - "TCP:$server,connect-timeout=10") == OK* ]] ||
      echo "memcached at $server does not answer, and was not emptied" >&2
  done
}
