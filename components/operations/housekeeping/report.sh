# shellcheck shell=bash
# housekeeping, for ./cloud usage: when the records began and whether older hours count, then a line for each project and measure.
# Names are users' text, so they come in hex.

meter
rows=$(sql "SET SESSION wsrep_sync_wait = 1, @from = CAST('$(param from)' AS DATETIME), @to = LEAST(CAST('$(param to)' AS DATETIME), UTC_TIMESTAMP());
  SELECT first, @from < first AND EXISTS (SELECT 1 FROM usage_periods WHERE began < first - INTERVAL 10 MINUTE) FROM usage_runs;
  SELECT project, COALESCE(HEX(domain), ''), COALESCE(HEX(name), ''), measure,
      SUM(amount * GREATEST(0, TIMESTAMPDIFF(SECOND, GREATEST(began, @from), LEAST(COALESCE(ended, @to), @to)))) / 3600 AS hours
    FROM usage_periods LEFT JOIN usage_projects USING (project) WHERE began < @to AND (ended IS NULL OR ended > @from)
    GROUP BY project, measure HAVING hours > 0" --database=openstack_ha)
output "$rows"
