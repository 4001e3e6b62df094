# shellcheck shell=bash
# backup, start: this controller can open the repository, and the database has a table for the results.

repository_ready /etc/openstack-ha/backup backup backup

sql "SELECT 1 FROM openstack_ha.backups" &>/dev/null || change "table of results" retry_transient_sql sql "
  CREATE DATABASE IF NOT EXISTS openstack_ha;
  CREATE TABLE IF NOT EXISTS openstack_ha.backups (kind VARCHAR(16) PRIMARY KEY, since BIGINT NOT NULL, begun BIGINT, good BIGINT, error TEXT)"
[[ $(sql "SELECT COUNT(*) FROM openstack_ha.backups" 2>/dev/null) == 2 ]] || change "rows for results" retry_transient_sql sql "
  INSERT IGNORE INTO openstack_ha.backups (kind, since) VALUES ('backup', UNIX_TIMESTAMP()), ('check', UNIX_TIMESTAMP())"
