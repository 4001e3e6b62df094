# shellcheck shell=bash
# ceph, bootstrap and start: empty devices get LUKS, and the rest of the step works on what is inside. An OSD without LUKS stays as it is.

# shellcheck source=osds.sh
. /usr/local/lib/openstack-ha/ceph/osds.sh

# The key is random, so a slow hash adds nothing.
QUICK=(--batch-mode --pbkdf pbkdf2 --pbkdf-force-iterations 1000)
OSD_KEY=/etc/openstack-ha/osd-key

# opens DEVICE FILE
opens() { cryptsetup open --test-passphrase --key-file "$2" "$1" 2>/dev/null; }

encrypt() {
  must_be_empty "$1"
  cryptsetup luksFormat "${QUICK[@]}" --key-file "$OSD_KEY" "$1"
}

# While the cloud moves to a new seed, both keys open it. A note has the other's slot, to remove that key when no host knows it.
keys_ready() {
  local slot own other
  if has_secret other-ceph-disks; then
    other=$(secret_file other-ceph-disks)
    opens "$1" "$other" || change "second key of $1" cryptsetup luksAddKey "${QUICK[@]}" --key-file "$OSD_KEY" "$1" "$other"
    slot=$(slot_of "$1" "$other") || return 0
    checking || write_state "ceph/other-slot-$2" <<<"$slot"
  elif [[ -e $STEP_STATE/ceph/other-slot-$2 ]]; then
    slot=$(<"$STEP_STATE/ceph/other-slot-$2") own=$(slot_of "$1" "$OSD_KEY")
    if [[ $slot != "$own" ]] && cryptsetup luksDump --dump-json-metadata "$1" | jq -e ".keyslots[\"$slot\"]" >/dev/null; then
      change "no former key of $1" cryptsetup luksKillSlot --key-file "$OSD_KEY" "$1" "$slot"
    fi
    checking || rm "$STEP_STATE/ceph/other-slot-$2"
  fi
}

slot_of() { cryptsetup open --verbose --test-passphrase --key-file "$2" "$1" | sed -n 's/^Key slot \([0-9]*\) unlocked.*/\1/p'; }

for device in $(param disks_here) $(param osds | awk '$3 != "-" { print $3 }'); do
  # The rest of the step reports a disk that can't be read.
  uuid=$(disk_uuid "$device") || continue
  [[ -z $uuid ]] || continue
  cryptsetup isLuks "$device" || change "encrypted $device" encrypt "$device"
  uuid=$(cryptsetup luksUUID "$device") || continue
  opens "$device" "$OSD_KEY" || fail "expected the cloud's key to open $device on $STEP_HOST, got a refusal. Fix: choose another disk, or the stack that this one belongs to"
  ! has_secret ceph-disks || keys_ready "$device" "$uuid"
  [[ -e /dev/mapper/osd-$uuid ]] || change "opened $device" cryptsetup open --key-file "$OSD_KEY" "$device" "osd-$uuid"
  jq --arg outer "$device" --arg inner "/dev/mapper/osd-$uuid" \
    '(.disks_here[], .osds[]) |= (split(" ") | map(if . == $outer then $inner else . end) | join(" "))' "$STEP_DIR/params.json" >"$STEP_DIR/inner"
  mv "$STEP_DIR/inner" "$STEP_DIR/params.json"
  read_params
done
