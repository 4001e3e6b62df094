# shellcheck shell=bash
# backup, start: this controller can open the repository, and the database has a table for the results.

repository=$(param repository)

# With 10, restic says that there is none, and with 12 that the password is wrong.
repository_ready() {
  local status=0
  timeout 120 openstack-ha-restic cat config --no-lock >/dev/null 2>"$STEP_DIR/restic" || status=$?
  case $status in
    0) ;;
    10) change "repository $repository" timeout 120 openstack-ha-restic init ;;
    12)
      has_secret other-backup || fail "expected to open $repository, got: wrong password. Fix: check the options and secrets of backup"
      change "password of $repository" timeout 700 openstack-ha-restic key passwd --password-file "$(secret_file other-backup)" \
        --new-password-file /etc/openstack-ha/backup/password
      ;;
    *) fail "expected to open $repository, got: $(head -n 2 "$STEP_DIR/restic"). Fix: check the options and secrets of backup" ;;
  esac
}

[[ $repository != /* ]] || [[ -d $repository && $(stat -L -c %d "$repository") != "$(stat -c %d /)" ]] ||
  fail "expected the folder $repository on another file system than the root of $STEP_HOST, which a backup has to outlive. Fix: mount it on all controllers"
with_cluster_lock backup repository_ready

sql "SELECT 1 FROM openstack_ha.backups" &>/dev/null || change "table of results" retry_transient_sql sql "
  CREATE DATABASE IF NOT EXISTS openstack_ha;
  CREATE TABLE IF NOT EXISTS openstack_ha.backups (kind VARCHAR(16) PRIMARY KEY, since BIGINT NOT NULL, begun BIGINT, good BIGINT, error TEXT)"
[[ $(sql "SELECT COUNT(*) FROM openstack_ha.backups" 2>/dev/null) == 2 ]] || change "rows for results" retry_transient_sql sql "
  INSERT IGNORE INTO openstack_ha.backups (kind, since) VALUES ('backup', UNIX_TIMESTAMP()), ('check', UNIX_TIMESTAMP())"
