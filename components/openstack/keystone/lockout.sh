# shellcheck shell=bash
# keystone, start: wrong passwords don't lock the administrator out.

wait_for 120 "a token of Keystone" keystone_token "$(param url)/v3" admin keystone-admin admin
never_locked_out "$(param url)/v3" 'name=admin&domain_id=default'
