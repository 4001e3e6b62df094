# shellcheck shell=bash
# rabbitmq, start: each planned account has its password and its vhost, and no former account can log in.

definitions=$STEP_DIR/definitions.json

export_definitions() { rabbitmqctl --quiet export_definitions - </dev/null >"$definitions"; }

# Without them, an operator's account would look like a missing one of the cloud.
read_definitions() {
  ! export_definitions 2>/dev/null || return 0
  # A check has already reported a broker that is down, and a repair starts it.
  ! checking || verify >/dev/null || exit 0
  wait_for "$START_SECONDS" "RabbitMQ to export its definitions" export_definitions
}

# password_hash SECRET: as RabbitMQ stores it: base64 of the salt (a file of four bytes) and of the SHA-256 of salt and password.
password_hash() {
  local digest
  digest=$(cat "$STEP_DIR/salt" "$(secret_file "$1")" | sha256sum | head -c 64)
  { cat "$STEP_DIR/salt" && basenc --base16 -d <<<"${digest^^}"; } | base64 -w 0
}

# permission USER VHOST
permission() { printf '{"user": "%s", "vhost": "%s", "configure": ".*", "write": ".*", "read": ".*"}' "$1" "$2"; }

# Only the account that all services of an older cloud share is an administrator.
tags_of() { if [[ $1 == openstack ]]; then echo '["administrator"]'; else echo '["openstack-ha"]'; fi; }

# accounts_of cloud|operator: a tag tells them apart, because an operator's account may have a service's name.
accounts_of() {
  jq -r --arg owner "$1" '.users[] |
    select((.name == "guest" or .name == "openstack" or any(.tags[]; . == "openstack-ha")) == ($owner == "cloud")) | .name' "$definitions"
}

# account_works USER VHOST SECRET
account_works() {
  local hash
  hash=$(jq -r --argjson permission "$(permission "$@")" --argjson tags "$(tags_of "$1")" 'select(.permissions | index($permission)) |
    .users[] | select(.name == $permission.user and .tags == $tags) | .password_hash' "$definitions") && [[ -n $hash ]] || return 1
  base64 -d <<<"$hash" | head -c 4 >"$STEP_DIR/salt"
  [[ $hash == "$(password_hash "$3")" ]]
}

# set_accounts "USER VHOST SECRET"...: by a file that only the broker can read. authenticate_user and change_password take a password
# from a terminal or from their arguments, which everyone can see.
set_accounts() {
  local file=/var/lib/rabbitmq/openstack-ha-account.json status=0 each user vhost name
  install -o rabbitmq -g rabbitmq -m 600 /dev/null "$file"
  for each; do
    read -r user vhost name <<<"$each"
    head -c 4 /dev/urandom >"$STEP_DIR/salt"
    password_hash "$name" | jq -R --argjson permission "$(permission "$user" "$vhost")" --argjson tags "$(tags_of "$user")" \
      '{$permission, user: {name: $permission.user, password_hash: ., $tags, hashing_algorithm: "rabbit_password_hashing_sha256"}}'
  done | jq -s '{permissions: map(.permission), users: map(.user), vhosts: (map({name: .permission.vhost}) | unique - [{name: "/"}])}' >"$file"
  rabbitmqctl --quiet import_definitions "$file" </dev/null >/dev/null || status=$?
  rm -f "$file"
  return "$status"
}

has_password() { jq -e --arg user "$1" 'any(.users[]; .name == $user and .password_hash != "")' "$definitions" >/dev/null; }

# retire USER PLANNED_VHOST...: the daemons of a removed service run until the end of the update. A deletion would cut their connections,
# and they would log in again without a pause.
retire() {
  local vhost
  vhost=$(jq -r --arg user "$1" 'first(.permissions[] | select(.user == $user).vhost) // "/"' "$definitions")
  if [[ " / ${*:2} " == *" $vhost "* ]]; then
    change "no account $1" wait_for 60 "RabbitMQ to delete $1" rabbitmqctl --quiet delete_user "$1"
  elif has_password "$1"; then
    change "disabled account $1" wait_for 60 "RabbitMQ to disable $1" rabbitmqctl --quiet clear_password "$1"
  fi
}

accounts_ready() {
  local user vhost name wrong=() planned=() vhosts=()
  while read -r user vhost name; do
    planned+=("$user") vhosts+=("$vhost")
    ! grep -qxF "$user" <<<"$(accounts_of operator)" ||
      fail "expected no RabbitMQ account $user, got one that this cloud didn't create. Fix: give its client another, then rabbitmqctl delete_user $user"
    account_works "$user" "$vhost" "$name" || wrong+=("$user $vhost $name")
  done < <(param accounts)
  # An import fails if another host creates the same vhost at that moment.
  ((${#wrong[@]} == 0)) || change "account ${wrong[*]%% *}" wait_for 120 "RabbitMQ to import its accounts" set_accounts "${wrong[@]}"
  for user in $(accounts_of cloud); do
    [[ " ${planned[*]} " == *" $user "* ]] || retire "$user" "${vhosts[@]}"
  done
}
