# shellcheck shell=bash
# updates: what an update would change on this host, and which services depend on that. It installs nothing.

read_archive
would dist-upgrade >"$STEP_DIR/packages"
while read -r line; do output "package $line"; done <"$STEP_DIR/packages"
cut -d' ' -f1 "$STEP_DIR/packages" >"$STEP_DIR/names"

# Every process has these, or they can't restart.
! grep -qE '^(linux-image-.*|firmware-.*|.*-microcode|libc6|systemd|dbus.*)$' "$STEP_DIR/names" || output "restart reboot"
while read -r service packages; do
  # shellcheck disable=SC2086 # words
  if apt-cache -c "$APT/conf" depends --recurse --installed --important $packages | grep -xFf "$STEP_DIR/names" >/dev/null; then output "restart $service"; fi
done < <(param services)
[[ ! -e $OWED ]] || while read -r service; do output "restart $service"; done <"$OWED"
