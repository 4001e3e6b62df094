# shellcheck shell=bash disable=SC2154
# release, backup: by the cloud's own job. A cloud without backups gets a dump on this controller.

dump() {
  local folder=/var/backups/openstack-ha/before-$target
  rm -rf "$folder.part"
  install -d -m 700 "$folder.part"
  mariadb-dump --all-databases --ignore-database=mysql --single-transaction | gzip -1 >"$folder.part/databases.sql.gz" || {
    rm -r "$folder.part"
    fail "expected a dump in $folder, got an error. Fix: see the log, and that the disk has room"
  }
  if declare -F save >/dev/null; then save "$folder.part"; fi
  sync -f "$folder.part"
  mv -T "$folder.part" "$folder-$(date --utc +%Y%m%dT%H%M%SZ)"
}

job() { systemctl start "$(param job)" || fail "expected a backup before the upgrade, got an error. Fix: ./cloud backup"; }

if [[ -n $(param job) ]]; then once "$STEP_HOST" backup job; else once all backup dump; fi
