# shellcheck shell=bash disable=SC2034
# ceph, before a restore: a monitor's database from the OSDs of a host that has kept its system. It prints the epoch of its newest map. The
# OSDs stay stopped until there are monitors again.

mapfile -t MONITORS < <(param monitors)
mapfile -t disks < <(param disks_here)
MONITOR_DATA=$STEP_STATE/ceph/offer
used=()
for device in "${disks[@]:-$(default_disk)}"; do
  osd=$(osd_on "$device" "$(param fsid)")
  [[ -z $osd ]] || used+=("$device")
done
((${#used[@]})) || exit 0

rm -rf "$MONITOR_DATA"
install -d -m 700 "$MONITOR_DATA"
make_monmap "$(param fsid)"
recover_store "$STEP_DIR/monmap" "${used[@]}"
(umask 077 && tar -c -z -f "$(param file)" -C "$MONITOR_DATA" store.db)
epoch=$(newest_epoch)
output "$epoch"
rm -r "$MONITOR_DATA"
