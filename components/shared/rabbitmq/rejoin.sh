#!/bin/bash
# Let this host's RabbitMQ join its cluster as a new node, if its data is gone or its disk was full. A full disk damages queues, and
# RabbitMQ doesn't repair them.
#
#   rejoin.sh disk-is-full            the watchdog kills RabbitMQ if this succeeds
#   rejoin.sh prepare HOST OTHER...   before each start
#   rejoin.sh missing HOST            type, name and vhost of each queue that has no copy here
#   rejoin.sh copy HOST               copy those queues. Fails while one is missing
set -euo pipefail
host=${2:-}
me=rabbit@$host
data=/var/lib/rabbitmq/mnesia
was_full=/var/lib/openstack-ha/rabbitmq-disk-was-full
least_mib=512
factor=${TIME_FACTOR:-1}

# The unit's output goes to a file, which a full disk would lose.
log() { logger --tag rabbitmq "$*"; }
ctl() { timeout $(($1 * factor)) rabbitmqctl --quiet "${@:2}" </dev/null; }
has_data() { [[ -n $(find -H "$data" -mindepth 1 -print -quit 2>/dev/null) ]]; }
accepts() { timeout $((2 * factor)) bash -c ">/dev/tcp/$1/5671 || >/dev/tcp/$1/5672" 2>/dev/null; }

disk_is_full() {
  local free
  free=$(df --output=avail --block-size=1M "${data%/*}") && ((${free##*$'\n'} < least_mib)) || return 1
  # An empty file needs no room.
  touch "$was_full" || true
}

prepare() {
  if disk_is_full; then
    log "expected $least_mib MiB free for ${data%/*}, got less. Fix: make room, then RabbitMQ starts"
    exit 1
  fi
  [[ -e $was_full ]] || ! has_data || return 0
  local other status
  for other; do
    accepts "$other" || continue
    status=$(ctl 30 --node "rabbit@$other" --formatter json cluster_status) || continue
    # Damaged data is better than none, unless the others have a majority.
    ! has_data || jq -e --arg me "$me" '2 * (.running_nodes - [$me] | length) > (.disk_nodes + [$me] | unique | length)' \
      <<<"$status" >/dev/null || continue
    # They don't let a new node join under a name that they know.
    if jq -e --arg me "$me" '.disk_nodes | index($me)' <<<"$status" >/dev/null; then
      ctl 120 --node "rabbit@$other" forget_cluster_node "$me"
      log "$other forgot the former node of $host"
    elif [[ ! -e $was_full ]]; then
      # A first start, or that controller was reinstalled too.
      continue
    fi
    ! has_data || runuser -u rabbitmq -- find -H "$data" -mindepth 1 -delete
    systemctl is-active --quiet rabbitmq-copy-queues.service ||
      systemd-run --quiet --no-block --collect --unit rabbitmq-copy-queues --property After=rabbitmq-server.service \
        --property Restart=on-failure --property RestartSec=10 --setenv "TIME_FACTOR=$factor" "$0" copy "$host"
    rm -f "$was_full"
    return
  done
}

missing() {
  local vhost vhosts
  vhosts=$(ctl 60 list_vhosts --no-table-headers) || return
  while IFS= read -r vhost; do
    ctl 60 --formatter json list_queues --vhost "$vhost" name type members |
      jq -r --arg me "$me" --arg vhost "$vhost" '.[] | select(.type | tostring | test("quorum|stream")) | select(.members | index($me) | not) |
        [(.type | tostring), .name, $vhost] | @tsv' || return
  done <<<"$vhosts"
}

copy() {
  local queues type name vhost
  queues=$(missing)
  [[ -n $queues ]] || return 0
  # Both commands fail for queues that are deleted meanwhile.
  timeout $((300 * factor)) rabbitmq-queues grow "$me" all </dev/null >/dev/null || true
  while IFS=$'\t' read -r type name vhost; do
    # Debian has no wrapper for this one.
    [[ $type != *stream* ]] || runuser -u rabbitmq -- env -C / timeout $((60 * factor)) /usr/lib/rabbitmq/bin/rabbitmq-streams --quiet \
      add_replica --vhost "$vhost" "$name" "$me" </dev/null >/dev/null || true
  done <<<"$queues"
  queues=$(missing)
  [[ -z $queues ]] || {
    echo "$(wc -l <<<"$queues") queues have no copy on $host" >&2
    exit 1
  }
}

case $1 in
  disk-is-full) disk_is_full ;;
  prepare) prepare "${@:3}" ;;
  missing) missing ;;
  copy) copy ;;
  *) exit 2 ;;
esac
