# shellcheck shell=bash
# rabbitmq, start: the node runs with its newest configuration in one cluster with all others, and OpenStack's account
# has its password.

ready() { verify; }

me=rabbit@$STEP_HOST
rejoin() { "$(param rejoin)" "$1" "$STEP_HOST"; }

# The cluster has a majority without this node. Where it does not answer, a restart takes nothing.
healthy() {
  local status all others
  status=$(timeout 20 rabbitmqctl --quiet --formatter json cluster_status 2>/dev/null </dev/null) || return 0
  read -r all others < <(jq -r --arg me "$me" '"\(.disk_nodes | length) \(.running_nodes - [$me] | length)"' <<<"$status")
  ((all < 2 || 2 * others > all)) || {
    echo "$others of $((all - 1)) other nodes run"
    return 1
  }
}

mapfile -t files < <(param files)
units_running rabbitmq-server.service "${files[@]}"
verified "$START_SECONDS"

# password_hash SALT: as RabbitMQ stores it: base64 of the salt (a file of four bytes) and of the SHA-256 of salt and password.
password_hash() {
  local digest
  digest=$(cat "$1" "$(secret_file rabbitmq-openstack)" | sha256sum | head -c 64)
  { cat "$1" && basenc --base16 -d <<<"${digest^^}"; } | base64 -w 0
}

definitions=$STEP_DIR/definitions.json
rabbitmqctl --quiet export_definitions - </dev/null >"$definitions" 2>/dev/null || true
permission='{"user": "openstack", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}'
account_works() {
  local hash
  hash=$(jq -r --argjson permission "$permission" 'select(.permissions | index($permission)) | .users[] |
    select(.name == "openstack" and (.tags | index("administrator"))) | .password_hash' "$definitions") && [[ -n $hash ]] || return 1
  base64 -d <<<"$hash" | head -c 4 >"$STEP_DIR/salt"
  [[ $hash == "$(password_hash "$STEP_DIR/salt")" ]]
}

# By a file that only the broker can read: authenticate_user and change_password take a password from a terminal or from their
# arguments, which everyone can see.
set_password() {
  local file=/var/lib/rabbitmq/openstack-ha-account.json status=0
  install -o rabbitmq -g rabbitmq -m 600 /dev/null "$file"
  head -c 4 /dev/urandom >"$STEP_DIR/salt"
  password_hash "$STEP_DIR/salt" | jq -R --argjson permission "$permission" '{permissions: [$permission], users: [{name: "openstack",
    password_hash: ., tags: ["administrator"], hashing_algorithm: "rabbit_password_hashing_sha256"}]}' >"$file"
  rabbitmqctl --quiet import_definitions "$file" </dev/null >/dev/null || status=$?
  rm -f "$file"
  ((status == 0)) || fail "expected the account openstack in RabbitMQ, got an error from rabbitmqctl import_definitions. Fix: see the log"
}

account_works || change "account openstack" set_password

# The plan has no policies: the configuration defines the queues.
policies() { jq -r '.policies[] | [.vhost, .name] | @tsv' "$definitions" 2>/dev/null || true; }
clear_policy() {
  rabbitmqctl --quiet clear_policy -p "$1" "$2" </dev/null && return
  # The step of another host may have been faster.
  local left
  left=$(rabbitmqctl --quiet --formatter json list_policies -p "$1" </dev/null | jq -r '.[].name') ||
    fail "expected RabbitMQ to list its policies, got an error from rabbitmqctl list_policies. Fix: see the log"
  ! grep -qxF "$2" <<<"$left" || fail "expected RabbitMQ to delete the policy $2, got an error from rabbitmqctl clear_policy. Fix: see the log"
}
while IFS=$'\t' read -r vhost policy; do
  change "no policy $policy" clear_policy "$vhost" "$policy"
done < <(policies)

# Queues that were created while this node was not in the cluster have no copy here.
if [[ $(jq '.queues | length' "$definitions" 2>/dev/null) != 0 ]]; then
  missing=$(rejoin missing 2>/dev/null) || missing=
  [[ -z $missing ]] ||
    change "copies of $(wc -l <<<"$missing") queues" wait_for "$START_SECONDS" "a copy of every queue on $STEP_HOST" rejoin copy
fi
