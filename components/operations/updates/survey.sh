# shellcheck shell=bash
# updates: what an update would change on this host, and which services depend on that. It installs nothing.

pins=$STEP_DIR/preferences
upgrade() { would -o "Dir::Etc::Preferences=$pins" dist-upgrade "$@"; }

# A service that our patches no longer fit wouldn't start, and would stop the whole update. So it keeps its version.
hold_misfit() {
  local version reason source
  version=$(awk -v name="$1" '$1 == name && $2 != "-" && $3 != "-" { print $3 }' "$STEP_DIR/packages")
  [[ -n $version ]] || return 0
  unpack "$1" "$version"
  # The host may have those of an earlier version.
  param patched >"$STEP_DIR/patched.py"
  param patched_table >"$STEP_DIR/patched.json"
  if ! reason=$(python3 "$STEP_DIR/patched.py" "$APT/new/files/usr/lib/python3/dist-packages" 2>&1); then
    source=$(dpkg-query -W -f '${source:Package}' "$1")
    packages_from "$source" | awk '{ printf "\nPackage: %s\nPin: version %s\nPin-Priority: 1001\n", $1, $2 }' >>"$pins"
    reason=${reason//"$APT/new/files"/}
    output "held $source $version: ${reason%%. Fix:*}. Fix: update openstack-ha"
  fi
  rm -r "$APT/new"
}

read_archive
kept=$(apt-get --simulate --no-install-recommends dist-upgrade | sed -n '/kept back:$/,/^[^ ]/s/^ //p' | xargs)
[[ -z $kept ]] || output "held $kept, which apt keeps back. Fix: see apt-mark showhold there"
{ [[ ! -e /etc/apt/preferences ]] || cat /etc/apt/preferences; } >"$pins"
upgrade >"$STEP_DIR/packages"
for name in $(param patched_packages); do hold_misfit "$name"; done
upgrade >"$STEP_DIR/packages"
cut -d' ' -f1 "$STEP_DIR/packages" >"$STEP_DIR/names"
# apt keeps the kernel that runs, the newest, and those that an operator has installed by name.
upgrade --autoremove | awk -v kernel="$KERNEL" '$1 ~ kernel && $3 == "-"' | sort -u - "$STEP_DIR/packages" >"$STEP_DIR/all"
while read -r line; do output "package $line"; done <"$STEP_DIR/all"

# Every process has these, or they can't restart.
! grep -qE '^(linux-image-.*|firmware-.*|.*-microcode|libc6|systemd|dbus.*)$' "$STEP_DIR/names" || output "restart reboot"
while read -r service packages; do
  # shellcheck disable=SC2086 # words
  if apt-cache -c "$APT/conf" depends --recurse --installed --important $packages | grep -xFf "$STEP_DIR/names" >/dev/null; then output "restart $service"; fi
done < <(param services)
[[ ! -e $OWED ]] || while read -r service; do output "restart $service"; done <"$OWED"
