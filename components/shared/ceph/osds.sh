# shellcheck shell=bash
# ceph: create, adopt and remove OSDs. The label on a disk identifies its OSD, so the disk outlives its path and the system disk.

OSDS=/var/lib/ceph/osd
# A host that lists no disks uses this one, which a lab provides. Without it, the OSD is in a file.
DEFAULT_DISK=/dev/openstack-ha-ceph
OSD_CAPS=(mon 'allow profile osd' mgr 'allow profile osd' osd 'allow *')

# class_of DEVICE, database_of DEVICE: print nothing if the plan names none.
class_of() { param osds | awk -v disk="$1" '$1 == disk && $2 != "-" { print $2 }'; }
database_of() { param osds | awk -v disk="$1" '$1 == disk && $3 != "-" { print $3 }'; }

# default_disk: prints nothing if the file has yet to be created.
default_disk() {
  local data
  for data in "$OSDS"/ceph-*; do
    if [[ -e $data/openstack-ha-made && -f $data/block && ! -L $data/block ]]; then
      echo "$data/block"
      return
    fi
  done
  [[ ! -e $DEFAULT_DISK ]] || echo "$DEFAULT_DISK"
}

# disk_uuid DEVICE: from the first two lines of BlueStore's label. Prints nothing without a label.
disk_uuid() { head -c 60 "$1" | tr -d '\0' | LC_ALL=C sed -n '1{/^bluestore block device$/{n;p}}'; }

# osd_on DEVICE FSID: prints `NUMBER UUID` if the disk has an OSD. Fails if it can't tell, or if the OSD is another cluster's.
osd_on() {
  local uuid label cluster
  [[ -n $1 ]] || return 0
  uuid=$(disk_uuid "$1") ||
    fail "cannot read the disk $1 on $STEP_HOST. Fix: see \`lsblk\` there, and correct hosts[].disks. If it broke, see \`./cloud host replace-disk --help\`"
  [[ -n $uuid ]] && ! is_unfinished "$1" || return 0
  label=$(ceph-bluestore-tool show-label --dev "$1") ||
    fail "expected an OSD on $1 of $STEP_HOST, got a damaged label. Fix: put in another disk, and see \`./cloud host replace-disk --help\`"
  cluster=$(jq -r '.[].ceph_fsid' <<<"$label")
  [[ $cluster == "$2" ]] ||
    fail "expected $1 on $STEP_HOST to belong to the Ceph cluster $2, got an OSD of $cluster. Fix: choose another disk"
  jq -r '.[] | "\(.whoami) \(.osd_uuid)"' <<<"$label"
}

# pending_note DEVICE: the name of the note that has an OSD's UUID while it is created, before its first start.
pending_note() { echo "ceph/pending${1//\//-}"; }
is_unfinished() { grep -qsxF -- "$(disk_uuid "$1")" "$STEP_STATE/$(pending_note "$1")"; }

# osd_is NUMBER CONDITION
osd_is() { ceph osd dump --format json | jq -e --argjson number "$1" ".osds[] | select(.osd == \$number) | $2" >/dev/null; }

# must_be_known DEVICE NUMBER UUID
must_be_known() {
  local map
  map=$(ceph osd dump --format json)
  jq -e --argjson number "$2" --arg uuid "$3" 'any(.osds[]; .osd == $number and .uuid == $uuid)' <<<"$map" >/dev/null ||
    fail "$1 on $STEP_HOST has osd.$2, which Ceph's monitors don't know. Its data is untouched. Fix: see \"An unknown OSD\" in docs/storage.md"
}

must_be_empty() {
  local found
  found=$({
    if [[ -b $1 ]]; then
      lsblk --noheadings --raw --output NAME,MOUNTPOINT "$1" | tail -n +2
      lsblk --noheadings --raw --nodeps --output MOUNTPOINT "$1"
    fi
    wipefs --no-act --noheadings --output TYPE "$1"
  } | awk 'NF' | paste -sd ' ')
  [[ -z $found ]] ||
    fail "expected an empty disk $1 on $STEP_HOST, got $found on it. Fix: if nobody needs that, \`wipefs --all $1\`, then run \`./cloud up\` again"
}

erase_label() { dd if=/dev/zero of="$1" bs=4096 count=2 conv=notrunc,fsync status=none; }

stop_daemon() {
  systemctl disable --quiet --now "$1"
  ! systemctl is-failed --quiet "$1" || systemctl reset-failed "$1"
}

# release_disk DEVICE: stop the OSD of the disk that had this path before.
release_disk() {
  local data
  for data in "$OSDS"/ceph-*; do
    [[ $data/block -ef $1 && -e $data/openstack-ha-made ]] || continue
    ! osd_is "${data##*-}" ".up == 1 and .uuid == \"$(<"$data/fsid")\"" ||
      fail "$1 on $STEP_HOST looks empty, but osd.${data##*-} runs on it. Fix: \`systemctl stop ceph-osd@${data##*-}\` there, then run \`./cloud up\` again"
    stop_daemon "ceph-osd@${data##*-}.service"
    rm -r "$data"
  done
}

fetch_key() {
  ceph auth get-or-create "osd.$1" "${OSD_CAPS[@]}" -o "$OSDS/ceph-$1/keyring"
  chown -R ceph:ceph "$OSDS/ceph-$1"
}

# has_known_key NAME FILE: monitors that a restore has rebuilt lack the keys of the hosts that it didn't reinstall.
has_known_key() {
  local known status=0
  [[ -s $2 ]] || return 1
  known=$(ceph auth print-key "$1" 2>/dev/null) || status=$?
  # 2: there is no such key. Any other error says nothing about it.
  if ((status == 0)); then [[ $known == "$(ceph-authtool --name "$1" --print-key "$2")" ]]; else ((status != 2)); fi
}

# link_database DEVICE FOLDER
link_database() {
  ln -sfn "$1" "$2/block.db"
  chown ceph:ceph "$1"
}

# create_osd DEVICE: sets `number`. Without a device, the OSD is in a file.
create_osd() {
  local device=$1 note uuid data database
  database=$(database_of "$device")
  note=$(pending_note "$device")
  if [[ -n $device ]]; then
    ! is_unfinished "$device" || erase_label "$device"
    must_be_empty "$device"
    if [[ -n $database ]]; then
      ! grep -qsxF -- "$(disk_uuid "$database")" "$STEP_STATE/$note" || erase_label "$database"
      must_be_empty "$database"
    fi
    release_disk "$device"
  fi
  # Version 8 (RFC 9562) tells these OSDs from those that an operator adds by hand.
  [[ -s $STEP_STATE/$note ]] || sed -E 's/^(.{14}).(.{4})./\18\28/' /proc/sys/kernel/random/uuid | write_state "$note"
  sync "$STEP_STATE/$note"
  uuid=$(<"$STEP_STATE/$note")
  # The same number again if an interrupted run got one.
  number=$(ceph osd new "$uuid") || fail "expected a number for the OSD ${device:+$device }of $STEP_HOST, got none from the monitors. Fix: see \`ceph -s\`"
  data=$OSDS/ceph-$number
  # Left of an interrupted run, or of a purged OSD.
  rm -rf "$data"
  install -d -o ceph -g ceph -m 750 "$data"
  if [[ -n $device ]]; then
    ln -s "$device" "$data/block"
    # A udev rule of the plan does it at each boot.
    chown ceph:ceph "$device"
  fi
  [[ -z $database ]] || link_database "$database" "$data"
  # It reads this at its first start, before it gets data.
  [[ -z $(class_of "$device") ]] || class_of "$device" >"$data/crush_device_class"
  fetch_key "$number"
  ceph-osd --mkfs --id "$number" --osd-uuid "$uuid" --setuser ceph --setgroup ceph ||
    fail "expected an OSD on $STEP_HOST, got an error from ceph-osd --mkfs. Fix: see the log"
  touch "$data/openstack-ha-made"
  # A note that came back after a power cut would have the next run format the disk.
  rm "$STEP_STATE/$note"
  sync "$STEP_STATE/ceph" "$data"
}

# prime_osd DEVICE FOLDER: an OSD's folder from its label, as `ceph-volume raw activate` makes it.
prime_osd() {
  local database
  database=$(database_of "$1")
  [[ -z $database || $(disk_uuid "$database") == "$(disk_uuid "$1")" ]] ||
    fail "expected the database of the OSD on $1 of $STEP_HOST on $database, got something else there. Fix: correct hosts[].osds. An OSD keeps the database that it was created with"
  install -d -o ceph -g ceph -m 750 "$2"
  ceph-bluestore-tool prime-osd-dir --no-mon-config --dev "$1" --path "$2" ||
    fail "expected to read the OSD on $1 of $STEP_HOST, got an error from ceph-bluestore-tool. Fix: see the log"
  ln -sfn "$1" "$2/block"
  [[ -z $database ]] || link_database "$database" "$2"
}

# is_adopted DEVICE NUMBER
is_adopted() {
  local data=$OSDS/ceph-$2 database
  database=$(database_of "$1")
  [[ -z $database || $(readlink "$data/block.db") == "$database" ]] || return 1
  [[ -e $data/openstack-ha-made ]] && [[ $1 == "$data/block" || $(readlink "$data/block") == "$1" ]]
}

# adopt_osd DEVICE NUMBER: writes nothing to the disk.
adopt_osd() {
  prime_osd "$1" "$OSDS/ceph-$2"
  chown ceph:ceph "$1"
  fetch_key "$2"
  touch "$OSDS/ceph-$2/openstack-ha-made"
}

# set_class NUMBER CLASS: a second run repairs an OSD that was left without a class.
set_class() {
  ceph osd crush rm-device-class "osd.$1"
  ceph osd crush set-device-class "$2" "osd.$1"
}

# managed_osds: a line `NUMBER UUID HOST WEIGHT` for each OSD of the cluster that create_osd has made.
managed_osds() {
  { ceph osd dump --format json && ceph osd tree --format json; } | jq -rs '
    .[1].nodes as $nodes | .[0].osds[] | select(.uuid | test("^.{14}8.{4}8")) | .osd as $id
    | ($nodes[] | select(.type == "host" and (.children | index($id))) | .name) as $host
    | "\($id) \(.uuid) \($host) \($nodes[] | select(.id == $id) | .crush_weight)"'
}

# empty_osd NUMBER UUID WEIGHT: Ceph begins to copy its data to other OSDs.
empty_osd() {
  ceph config-key set "openstack-ha/weight/$2" "$3"
  ceph osd crush reweight "osd.$1" 0
}

was_emptied() { ceph config-key exists "openstack-ha/weight/$1" 2>/dev/null; }

# refill_osd NUMBER UUID: takes back empty_osd.
refill_osd() {
  ceph osd crush reweight "osd.$1" "$(ceph config-key get "openstack-ha/weight/$2")"
  ceph config-key rm "openstack-ha/weight/$2"
}

is_spare() {
  local answer
  answer=$(ceph osd safe-to-destroy "$1" 2>&1) || {
    echo "${answer//$'\n'/ } Fix: Ceph goes on copying. Run \`./cloud up\` again when \`ceph -s\` shows that it is done"
    return 1
  }
}

# remove_osd NUMBER UUID: once Ceph needs nothing on it.
remove_osd() {
  local data=$OSDS/ceph-$1 device
  wait_for "$START_SECONDS" "all data of osd.$1 on other OSDs" is_spare "$1"
  if [[ -d $data ]]; then
    stop_daemon "ceph-osd@$1.service"
    # So that the disk can be used again. A broken one keeps its label.
    for device in "$data"/block{,.db}; do
      [[ $(disk_uuid "$device" 2>/dev/null) != "$2" ]] || erase_label "$device" || changed "could not erase the label of osd.$1"
    done
    rm -r "$data"
  fi
  wait_for 60 "osd.$1 down" osd_is "$1" ".up == 0 and .uuid == \"$2\""
  ceph osd purge "$1" --yes-i-really-mean-it
  ceph config-key rm "openstack-ha/weight/$2"
}
