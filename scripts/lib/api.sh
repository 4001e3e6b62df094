# shellcheck shell=bash
# Requests to the cloud's APIs, and how recently the database has heard of a service's workers.

TLS=/etc/ssl/openstack-ha
# curl still finds the other CAs, and doesn't parse them all for each request.
[[ ! -e $TLS/trust-controllers.pem ]] || export CURL_CA_BUNDLE=$TLS/trust-controllers.pem REQUESTS_CA_BUNDLE=/etc/ssl/certs

# answers URL [HEADER]: it returns 200 within ten seconds. If not, print what it returned.
answers() {
  local code identity=()
  [[ $1 != https:* ]] || identity=(--cert "$TLS/controller-root.pem")
  code=$(curl --silent --max-time 10 "${identity[@]}" --output /dev/null --write-out '%{http_code}' ${2:+--header "$2"} "$1") || true
  [[ $code == 200 ]] || {
    echo "$STEP_SERVICE on $STEP_HOST does not answer (HTTP ${code:-none} from $1)"
    return 1
  }
}

# service_answers: the units of the parameter `units` run, and each of `urls` answers. If not, print which.
service_answers() {
  local units urls url
  mapfile -t units < <(param units)
  mapfile -t urls < <(param urls)
  units_active "${units[@]}" || return 1
  for url in "${urls[@]}"; do answers "$url" || return 1; done
}

# leaves_one: while this host restarts, one of the URLs in `others` answers. A bad option then stops an API on two controllers, and not
# on all. Where the service does not work now, a restart takes nothing from anybody.
leaves_one() {
  local others other
  mapfile -t others < <(jq -r '.others // [] | .[]' "$STEP_DIR/params.json")
  ((${#others[@]})) && verify >/dev/null || return 0
  for other in "${others[@]}"; do ! answers "$other" >/dev/null || return 0; done
  echo "$STEP_SERVICE answers on no other controller"
  return 1
}

# admin_account IDENTITY: the environment in which OpenStack's own commands work as the administrator.
admin_account() {
  export OS_AUTH_URL=$1 OS_IDENTITY_API_VERSION=3 OS_INTERFACE=internal OS_PASSWORD OS_PROJECT_DOMAIN_NAME=Default \
    OS_PROJECT_NAME=admin OS_USERNAME=admin OS_USER_DOMAIN_NAME=Default
  OS_PASSWORD=$(secret keystone-admin)
}

# keystone_token IDENTITY USER SECRET PROJECT: a token for `api`, in a file, so that it is in no process list.
keystone_token() {
  local code
  code=$(jq -n --rawfile password "$(secret_file "$3")" --arg user "$2" --arg project "$4" '
    {auth: {identity: {methods: ["password"],
                       password: {user: {name: $user, domain: {id: "default"}, password: $password}}},
            scope: {project: {name: $project, domain: {id: "default"}}}}}' |
    curl --silent --max-time 10 --output /dev/null --dump-header "$STEP_DIR/headers" --write-out '%{http_code}' \
      --header 'Content-Type: application/json' --data @- "$1/auth/tokens") || true
  [[ $code == 201 ]] || {
    echo "Keystone issues no token for $2 (HTTP ${code:-none} from $1)"
    return 1
  }
  sed -n 's/\r$//; s/^[Xx]-[Ss]ubject-[Tt]oken: \(.*\)/header = "X-Auth-Token: \1"/p' "$STEP_DIR/headers" >"$STEP_DIR/token"
}

# api URL [OPTION...]: the answer, with the token of keystone_token.
api() { curl --silent --fail --max-time 20 --config "$STEP_DIR/token" "${@:2}" "$1"; }

# never_locked_out IDENTITY QUERY: for the user that the query finds. Otherwise anyone could stop the cloud with wrong passwords.
never_locked_out() {
  local id
  id=$(api "$1/users?$2" | jq -r '.users[] | select(.options.ignore_lockout_failure_attempts | not).id') ||
    fail "expected Keystone to list its users, got an error. Fix: see ./cloud status"
  [[ -z $id ]] || change "no lockout for ${2%%&*}" wait_for 60 "Keystone to change the user $id" \
    api "$1/users/$id" --request PATCH --json '{"user": {"options": {"ignore_lockout_failure_attempts": true}}}'
}

# seen_lately DATABASE QUERY NAME...: the query's rows (`name age`) have each NAME, no older than the time after which Nova and
# Cinder take a worker for dead. If not, print which.
seen_lately() {
  local rows=$1 name age limit
  limit=$(sed -n 's/^service_down_time *= *//p' "/etc/$1/$1.conf" 2>/dev/null) || true
  rows=$(sql "$2" --database="$1" 2>/dev/null) || {
    echo "the database does not answer on $STEP_HOST"
    return 1
  }
  shift 2
  for name in "$@"; do
    age=$(awk -v name="$name" '$1 == name { print $2 }' <<<"$rows" | sort -n | head -n 1)
    if [[ ! $age =~ ^-?[0-9]+$ ]]; then
      echo "$name on $STEP_HOST has not been seen yet"
      return 1
    elif ((age > ${limit:-60})); then
      echo "$name on $STEP_HOST was last seen $age s ago"
      return 1
    fi
  done
}
