# shellcheck shell=bash
# object-storage, verify: Keystone has the role for its administrators.

roles=$(param identity)/roles

ensure_role() {
  local found
  found=$(api "$roles?name=$(param role)") || fail "expected Keystone's roles, got an error. Fix: see ./cloud status"
  [[ $(jq '.roles | length' <<<"$found") == 1 ]] ||
    change "role $(param role)" api "$roles" --json "{\"role\": {\"name\": \"$(param role)\"}}"
}

wait_for "$START_SECONDS" Keystone keystone_token "$(param identity)" object-storage object-storage service
with_cluster_lock object-storage-role ensure_role
