# shellcheck shell=bash
# base, notices: disks that fill up, jobs that failed, and daemons that had to be started again.

while read -r used free folder; do
  [[ $folder == /run/* ]] || capacity "disk $folder" "$used" $((used + free)) "make room"
done < <(df --local --exclude-type={devtmpfs,efivarfs,iso9660,squashfs,tmpfs} --output=used,avail,target | tail -n +2)

while read -r unit _; do
  # Their results are in the database, because another controller may have taken over.
  [[ $unit != openstack-job-backup* ]] || continue
  attention job "$unit failed: $(journalctl --quiet --output cat --lines 1 "_SYSTEMD_UNIT=$unit"). Fix: see \`journalctl -u $unit\`"
done < <(systemctl list-units --failed --plain --no-legend 'openstack-job-*' logrotate.service)
[[ ! -e $STEP_STATE/update/owed ]] || attention update "its update is not finished. Fix: ./cloud update, then ./cloud up"

last_day --unit openstack-ha-watchdog | sed -n 's/^\([^ ]*\) hangs: .*; killed$/\1 hung, and the watchdog ended it/p' | counted | for_each repaired
# "Scheduled restart job"
last_day MESSAGE_ID=5eb03494b6584870a536b337290809b3 --output-fields UNIT | sed '/getty/d; s/^/systemd restarted /' | counted | for_each repaired
