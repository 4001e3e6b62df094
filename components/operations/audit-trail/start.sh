# shellcheck shell=bash
# audit-trail, start: the database has a table for the trail.

sql "SELECT 1 FROM openstack_ha.audit LIMIT 1" &>/dev/null || change "table of the audit trail" retry_transient_sql sql "
  CREATE DATABASE IF NOT EXISTS openstack_ha;
  CREATE TABLE IF NOT EXISTS openstack_ha.audit (time DATETIME(6) NOT NULL, id VARCHAR(48) CHARACTER SET ascii NOT NULL,
    service VARCHAR(32), action VARCHAR(255), resource VARCHAR(255), name VARCHAR(255), status SMALLINT,
    user VARCHAR(255), domain VARCHAR(255), user_id VARCHAR(64), credential VARCHAR(64), project VARCHAR(255), project_id VARCHAR(64),
    address VARCHAR(64), method VARCHAR(16), path VARCHAR(255), request VARCHAR(64),
    PRIMARY KEY (time, id), KEY (resource), KEY (project_id)) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin"
