# shellcheck shell=bash
# manila-share, verify: the database has heard of it lately, from any controller.

verify() {
  seen_lately manila "SELECT host, TIMESTAMPDIFF(SECOND, updated_at, UTC_TIMESTAMP()) FROM services WHERE deleted = 0 AND report_count > 0" \
    "$(param backend)" || return 1
  ! systemctl is-active --quiet manila-share.service || echo active
}
