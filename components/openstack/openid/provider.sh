# shellcheck shell=bash disable=SC2154
# openid, start: Apache knows the provider's keys, and Keystone knows the provider.

provider=$(param domain)
authority=$(param authority)
published=$(curl --silent --show-error --fail --max-time 20 ${authority:+--cacert "$authority"} "$(param discovery)" 2>&1) ||
  fail "expected $STEP_HOST to read $(param discovery), got: ${published%%$'\n'*}. Fix: check openid.issuer and openid.authority"
keys=$(jq -er '.jwks_uri | select(test("\\Ahttps://[\\w.:/~%?&=-]+\\z"))' <<<"$published") ||
  fail "expected a jwks_uri with https at $(param discovery), got none. Fix: check openid.issuer"

discovered=$(param discovered)
write_discovered() { echo "OIDCOAuthVerifyJwksUri $keys" >"$discovered.new" && mv "$discovered.new" "$discovered"; }
grep -qsxF "OIDCOAuthVerifyJwksUri $keys" "$discovered" || change "$discovered" write_discovered

# ensure KIND PATH JSON [JSON]: the second has what only a new one can get.
ensure() {
  local found
  if ! found=$(api "$identity/OS-FEDERATION/$2"); then
    change "$1 $provider" send PUT "OS-FEDERATION/$2" "$(jq -cs "{$1: add}" <<<"${*:3}")"
  elif ! jq -e --argjson wanted "$3" ".$1 | . + \$wanted == ." <<<"$found" >/dev/null; then
    change "$1 $provider" send PATCH "OS-FEDERATION/$2" "{\"$1\": $3}"
  fi
}

register() {
  ensure_domain
  ensure identity_provider "identity_providers/$provider" "$(jq -c "{authorization_ttl: $(param minutes), enabled: true, remote_ids: [.issuer]}" <<<"$published")" "{\"domain_id\": \"$(domain_id)\"}"
  ensure mapping "mappings/$provider" "{\"rules\": $(param rules)}"
  ensure protocol "identity_providers/$provider/protocols/openid" "{\"mapping_id\": \"$provider\"}"
}
with_cluster_lock openid register
