# shellcheck shell=bash
# acme, start: the database has a row for the renewed certificate.

[[ $(sql "SELECT COUNT(*) FROM openstack_ha.acme" 2>/dev/null) == 1 ]] || change "table for the certificate" retry_transient_sql sql "
  CREATE DATABASE IF NOT EXISTS openstack_ha;
  CREATE TABLE IF NOT EXISTS openstack_ha.acme (id INT PRIMARY KEY, certificate TEXT NOT NULL, tried BIGINT NOT NULL, error TEXT NOT NULL);
  INSERT IGNORE INTO openstack_ha.acme VALUES (1, '', 0, '')"
