# shellcheck shell=bash
# cinder-backup, verify: it runs, and the database has heard of it lately. It reports only while its driver works.

verify() {
  units_active cinder-backup.service || return 1
  seen_lately cinder "SELECT \`binary\`, TIMESTAMPDIFF(SECOND, updated_at, UTC_TIMESTAMP()) FROM services
    WHERE deleted = 0 AND report_count > 0 AND host = '$STEP_HOST'" cinder-backup
}
