# shellcheck shell=bash
# backup, notices: age and result of the last backup, and of the last check.

has_vip && [[ -e $STEP_STATE/started/openstack-job-backup.timer ]] || exit 0

ago() {
  local minutes=$(((EPOCHSECONDS - $1) / 60))
  if (($1 == 0)); then echo "not yet"; elif ((minutes < 120)); then echo "$minutes min ago"; else echo "$((minutes / 60)) h ago"; fi
}

declare -A last=() what=([backup]=backup [check]="check of a backup") flag=([backup]="" [check]=" --check")
# One may be missed.
declare -A hours=([backup]=$((2 * $(param hours) + 1)) [check]=36)
rows=$(sql "SELECT kind, since, COALESCE(good, 0), COALESCE(error, '') FROM openstack_ha.backups")
while read -r kind since good error; do
  last[$kind]=$(ago "$good")
  ((good == 0)) || metric "backup_time_seconds{kind=\"$kind\"}" "$good"
  if [[ -n $error ]]; then
    attention backup "the last ${what[$kind]} failed $error. Fix: correct that, and run ./cloud backup${flag[$kind]}"
  elif ((EPOCHSECONDS - (good > since ? good : since) > 3600 * ${hours[$kind]})); then
    attention backup "no ${what[$kind]} for more than ${hours[$kind]} hours. Fix: ./cloud backup${flag[$kind]}"
  fi
done <<<"$rows"
inform "Last good backup: ${last[backup]}. Restored and checked: ${last[check]}."
