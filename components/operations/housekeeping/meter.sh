# shellcheck shell=bash
# housekeeping: record what each project holds. The services overwrite a size when it changes, and forget what was deleted.

TABLES="CREATE TABLE IF NOT EXISTS usage_periods (id BIGINT AUTO_INCREMENT PRIMARY KEY, measure VARCHAR(64) NOT NULL, resource VARCHAR(64) NOT NULL,
    project VARCHAR(255) NOT NULL, amount DOUBLE NOT NULL, began DATETIME NOT NULL, ended DATETIME, KEY (measure, resource), KEY (ended)) CHARACTER SET ascii;
  CREATE TABLE IF NOT EXISTS usage_projects (project VARCHAR(255) CHARACTER SET ascii PRIMARY KEY, domain TEXT, name TEXT) CHARACTER SET utf8mb4;
  CREATE TABLE IF NOT EXISTS usage_runs (id INT PRIMARY KEY, first DATETIME NOT NULL, last DATETIME NOT NULL)"

# A resource has one open period while it exists. A change ends it, and begins the next.
statements() {
  local measure query
  echo "SET SESSION tx_isolation = 'READ-COMMITTED', wsrep_sync_wait = 1, @now = UTC_TIMESTAMP();
    CREATE TEMPORARY TABLE seen (measure VARCHAR(64), resource VARCHAR(64), project VARCHAR(255), amount DOUBLE,
      created DATETIME, changed DATETIME, deleted DATETIME, PRIMARY KEY (measure, resource)) CHARACTER SET ascii;
    START TRANSACTION;
    -- A service can commit a deletion long after its time.
    SET @since = COALESCE((SELECT last - INTERVAL 1 HOUR FROM usage_runs FOR UPDATE), '1970-01-01');
    -- Of two runs on different members, Galera rolls one back for this row.
    INSERT INTO usage_runs VALUES (1, @now, @now) ON DUPLICATE KEY UPDATE last = GREATEST(last + INTERVAL 1 SECOND, @now);"
  while read -r measure query; do
    echo "INSERT INTO seen WITH found (resource, project, amount, created, changed, deleted) AS ($query)
      SELECT '$measure', found.* FROM found WHERE project != '';"
  done < <(param measures)
  echo "UPDATE usage_periods period LEFT JOIN seen USING (measure, resource) SET ended = GREATEST(began, COALESCE(deleted, changed, @now))
      WHERE ended IS NULL AND (seen.resource IS NULL OR deleted IS NOT NULL OR (seen.amount, seen.project) != (period.amount, period.project));
    INSERT INTO usage_periods (measure, resource, project, amount, began, ended)
      SELECT measure, resource, seen.project, seen.amount, COALESCE(MAX(ended), created, @now), deleted
      FROM seen LEFT JOIN usage_periods USING (measure, resource) GROUP BY measure, resource, deleted
      HAVING COUNT(id) = 0 OR (deleted IS NULL AND COUNT(ended) = COUNT(id));
    -- Keystone forgets the name of a deleted project.
    INSERT INTO usage_projects SELECT own.id, above.name, own.name FROM keystone.project own JOIN keystone.project above ON above.id = own.domain_id
      WHERE NOT own.is_domain ON DUPLICATE KEY UPDATE domain = VALUES(domain), name = VALUES(name);
    COMMIT;"
}

meter() {
  # Each CREATE holds up the writes of all members, even if the table exists.
  sql "SELECT 1 FROM openstack_ha.usage_runs" &>/dev/null || retry_transient_sql sql "$TABLES" --database=openstack_ha
  retry_transient_sql sql "$(statements)" --database=openstack_ha
}
