# shellcheck shell=bash
# cinder, verify: its units run, its API answers on this host, and the database has heard of its workers lately.

verify() {
  local backend workers=(cinder-scheduler)
  for backend in $(param backends); do workers+=("cinder-volume@$backend"); done
  service_answers || return 1
  seen_lately cinder "SELECT CONCAT(\`binary\`, SUBSTRING(host, ${#STEP_HOST} + 1)), TIMESTAMPDIFF(SECOND, updated_at, UTC_TIMESTAMP()) FROM services
    WHERE deleted = 0 AND SUBSTRING_INDEX(host, '@', 1) = '$STEP_HOST'" "${workers[@]}"
}
