#!/usr/bin/env bash
# end VIP SECONDS: on the controller with that address, runs each SERVICE[.PART].sql of this folder. The program of that name gets what it prints.
set -euo pipefail
cd "$(dirname "$0")"

[[ -n $(ip -brief address show to "$1") ]] || exit 0
# The check of MariaDB reports that.
mariadb --execute 'SET SESSION wsrep_sync_wait = 1; SELECT 1 FROM openstack_ha.bootstraps' >/dev/null || exit 0

end() {
  local found
  found=$(mariadb --batch --skip-column-names --init-command "SET wsrep_sync_wait = 1, @before = UTC_TIMESTAMP() - INTERVAL $2 SECOND" <"$1.sql") || return
  [[ -n $found ]] || return 0
  echo "$1: the requests for these were lost: ${found//$'\n'/, }"
  [[ ! -x $1 ]] || runuser -u "${1%.*}" -- "./$1" <<<"$found"
}

status=0
for file in *.sql; do end "${file%.sql}" "$2" || status=1; done
exit "$status"
