# shellcheck shell=bash
# For the services that add a domain of users to Keystone.

identity=$(param identity)

as_admin() { keystone_token "$identity" admin keystone-admin admin; }

# send METHOD PATH JSON
send() {
  api "$identity/$2" --request "$1" --header 'Content-Type: application/json' --data "$3" --output /dev/null ||
    fail "expected Keystone to accept $1 $2, got an error. Fix: see /var/log/keystone/keystone.log"
}

domain_id() { api "$identity/domains?name=$(param domain)" | jq -er '.domains[0].id'; }

ensure_domain() {
  wait_for 120 "a token of Keystone" as_admin
  domain_id >/dev/null || change "domain $(param domain)" send POST domains "{\"domain\": {\"name\": \"$(param domain)\"}}"
}
