# shellcheck shell=bash
# mariadb, verify: this node is synced and could take writes.

verify() {
  local url found role=
  url=$(param check)
  found=$(curl --silent --max-time 3 --write-out '%{http_code}' "$url") || true
  [[ $found == *200 ]] || {
    echo "Galera on $STEP_HOST: ${found%%[0-9][0-9][0-9]}(HTTP ${found: -3} from $url)"
    return 1
  }
  if curl --silent --fail --max-time 3 --user-agent haproxy-check "$url" >/dev/null; then role=', writer'; fi
  # TLS adds nothing on the socket, and on a busy host its handshake can outlast the server's 10 s.
  mariadb --skip-ssl --batch --skip-column-names --connect-timeout=$((3 * ${TIME_FACTOR:-1})) -e \
    "SELECT CONCAT('synced, ', variable_value, ' members$role') FROM information_schema.global_status WHERE variable_name = 'wsrep_cluster_size'"
}
