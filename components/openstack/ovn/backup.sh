# shellcheck shell=bash
# ovn, backup: both databases, each as a standalone file.

save() {
  local db
  for db in nb sb; do timeout 300 ovsdb-client --no-leader-only backup "unix:/run/ovn/ovn${db}_db.sock" >"$1/$db.db"; done
}

# It reads each record, and compares its checksum.
check_saved() { ovsdb-tool compact "$1/nb.db" && ovsdb-tool compact "$1/sb.db"; }
