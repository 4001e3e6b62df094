# shellcheck shell=bash
# release: each stage of a move runs once for the whole cloud. The database records it, so that record and schema are restored together.

target=$(param release)

# record WHO STAGE
record() { retry_transient_sql sql "REPLACE INTO openstack_ha.upgrades VALUES ('$1', '$target', '$2')"; }

# forget CONDITION: these stages are due again.
forget() { retry_transient_sql sql "DELETE FROM openstack_ha.upgrades WHERE target = '$target' AND ($1)"; }

# once WHO STAGE FUNCTION
once() {
  local found
  found=$(upgrade_records "service = '$1' AND target = '$target' AND stage = '$2'")
  ((found == 0)) || return 0
  checking || retry_transient_sql sql "CREATE TABLE IF NOT EXISTS openstack_ha.upgrades
    (service VARCHAR(64), target VARCHAR(16), stage VARCHAR(16), PRIMARY KEY (service, target, stage))"
  change "$2 for $target" "$3"
  checking || record "$1" "$2"
}
