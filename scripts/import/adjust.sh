#!/bin/sh
# Runs inside an imported Linux, before its first boot. It makes up for what new hardware and a new cloud change.
# PORTS has a line for each port: its MAC address, its interface's name or -, and its addresses.
# HAS_KEY is empty unless the plan has a public key for the server.
set -eu
root=${ROOT-}

# Prints the lines of the network configuration, each after the name of its interface.
configuration() {
  for file in "$root"/etc/network/interfaces "$root"/etc/network/interfaces.d/* "$root"/etc/netplan/*.yaml; do
    [ ! -f "$file" ] || awk '
      $1 ~ /^#/ { next }
      $1 == "iface" { name = $2; sub(/:.*/, "", name) }
      NF && match($0, /[^ ]/) <= depth { name = ""; if (RSTART < depth) depth = 0 }
      opens && NF { depth = match($0, /[^ ]/); opens = 0 }
      depth && match($0, /[^ ]/) == depth { name = $1; gsub(/[":]/, "", name) }
      $1 == "ethernets:" { opens = 1 }
      name { print name, $0 }' "$file"
  done
  for file in "$root"/etc/sysconfig/network*/ifcfg-* "$root"/etc/NetworkManager/system-connections/* "$root"/etc/systemd/network/*.network; do
    [ -f "$file" ] || continue
    name=$(sed -n 's/^\(DEVICE\|interface-name\|Name\) *= *//p' "$file" | tr -d "\"'" | head -n 1)
    case $file in */ifcfg-*) name=${name:-${file##*/ifcfg-}} ;; esac
    awk -v name="${name:--}" '$1 !~ /^#/ { print name, $0 }' "$file"
  done
}

names() { cut -d ' ' -f 1 | sort -u; }
count() { printf '%s' "$1" | grep -c . || true; }

# The kernel names an interface after its PCI slot, which differs now.
known=$(configuration | grep -E '^(en|eth|em|p[0-9])[a-zA-Z0-9]* ' || true)
rules=$root/etc/udev/rules.d/70-imported-net.rules
mkdir -p "${rules%/*}"
: >"$rules"
while read -r mac name addresses; do
  [ -n "$mac" ] || continue
  if [ "$name" = - ]; then
    [ -n "$known" ] || continue
    # shellcheck disable=SC2086 # One pattern for each address.
    name=$(echo "$known" | grep -iwF "$(printf '%s\n' "$mac" $addresses)" | names)
    [ -n "$name" ] || [ "$(count "$PORTS")" != 1 ] || name=$(echo "$known" | names)
    if [ "$(count "$name")" != 1 ]; then
      echo "can't tell whether $mac is $(echo "$known" | names | xargs | sed 's/ / or /g'). Fix: set interface for this port in the plan" >&2
      exit 1
    fi
  fi
  echo "SUBSYSTEM==\"net\", ACTION==\"add\", DRIVERS==\"?*\", ATTR{address}==\"$mac\", NAME=\"$name\"" >>"$rules"
done <<END
$PORTS
END

# The firmware's boot entries stay behind. Without one, it starts only the loader at this path.
fallback=$root/boot/efi/EFI/BOOT
for loader in "$root"/boot/efi/EFI/*/shimx64.efi "$root"/boot/efi/EFI/*/grubx64.efi; do
  [ -f "$loader" ] || continue
  [ ! -e "$fallback/BOOTX64.EFI" ] || break
  mkdir -p "$fallback"
  find "${loader%/*}" -maxdepth 1 \( -name grubx64.efi -o -name grub.cfg \) -exec cp {} "$fallback" \;
  cp "$loader" "$fallback/BOOTX64.EFI"
done

# cloud-init would take the server for a new one: rename it, lock its default user's password, and replace its SSH host keys.
# An image in which cloud-init has never run is a new server.
if [ -d "$root/etc/cloud/cloud.cfg.d" ] && [ -n "$(ls "$root/var/lib/cloud/instances" 2>/dev/null)" ]; then
  echo 'preserve_hostname: true' >"$root/etc/cloud/cloud.cfg.d/zz-imported.cfg"
  once=/etc/cloud/cloud.cfg.d/zz-imported-first-boot.cfg
  printf '%s\n' 'ssh_deletekeys: false' 'ssh_pwauth: unchanged' >"$root$once"
  user=$(cat "$root/etc/cloud/cloud.cfg" "$root"/etc/cloud/cloud.cfg.d/*.cfg |
    awk '$1 == "default_user:" { inside = 1 } inside && $1 == "name:" { name = $2; inside = 0 } END { print name }' | tr -d "\"'")
  if [ -z "${HAS_KEY-}" ]; then
    echo 'users: []' >>"$root$once"
  elif grep -q "^$user:[^!*:]" "$root/etc/shadow"; then
    # The default user gets the key. This setting would unlock a locked password.
    echo 'system_info: {default_user: {lock_passwd: false}}' >>"$root$once"
  fi
  # Servers that are later created from an image of this one need their own keys.
  mkdir -p "$root/var/lib/cloud/scripts/per-boot"
  # shellcheck disable=SC2016 # For the script that this writes.
  printf '#!/bin/sh\nrm -f %s "$0"\n' "$once" >"$root/var/lib/cloud/scripts/per-boot/imported"
  chmod +x "$root/var/lib/cloud/scripts/per-boot/imported"
fi
