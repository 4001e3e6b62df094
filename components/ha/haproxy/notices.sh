# shellcheck shell=bash
# haproxy, notices: certificates that end within 30 days.

has_vip || exit 0
while read -r end option; do
  ((end > EPOCHSECONDS + 30 * 86400)) || attention certificate "$option is valid only until $(date --utc --date "@$end" +%F). Fix: renew it"
done < <(param certificates)
