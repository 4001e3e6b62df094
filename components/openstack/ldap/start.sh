# shellcheck shell=bash
# ldap, start: the domain exists, and Keystone has read its file since. It ignores the file of a domain that it doesn't know.

mapfile -t files < <(param files)
with_cluster_lock ldap ensure_domain

new_workers() {
  local since=$EPOCHSECONDS
  systemctl reload keystone.service
  wait_for 120 "new workers of Keystone" workers_since keystone.service "$since"
  empty_cache
}
in_turn() { with_restart_lock new_workers; }
reloaded keystone-ldap in_turn "${files[@]}"

# Briefly: a directory may lock an account after many wrong passwords.
checking || wait_for 120 "a token of Keystone" as_admin
verified 0
