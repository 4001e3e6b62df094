# shellcheck shell=bash
# heat, verify: its database is encrypted with the key from the new seed.

recrypt() { python3 /usr/local/lib/openstack-ha/heat_recrypt.py "$(secret_file other-heat-encryption)" "$(secret_file heat-encryption)" "$@"; }
recrypt --check || change "encrypted values" with_cluster_lock heat-keys retry_transient_sql recrypt
