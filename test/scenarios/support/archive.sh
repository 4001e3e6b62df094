#!/usr/bin/env bash
# archive.sh ADDRESS SNAPSHOT PACKAGE=VERSION...: serves these packages with a higher version. nova-common fails where /run/broken exists.
set -euo pipefail
declare -A CLOSES=(["corosync"]=CVE-2099-0001 ["nova-common"]=CVE-2099-0002)
folder=/srv/archive/$2
[[ ! -e $folder/Packages ]] || exit 0
rm -rf "$folder"
mkdir -p "$folder"
cd "$folder"
apt-get -qq update
apt-get -qq download "${@:3}"

for file in *.deb; do
  name=$(dpkg-deb --field "$file" Package) version=$(dpkg-deb --field "$file" Version)
  dpkg-deb --raw-extract "$file" unpacked
  # Packages of one source need each other's exact version.
  sed -i "/^Version:/s/\$/+lab1/; s/(= $version)/(= $version+lab1)/g" unpacked/DEBIAN/control
  [[ $name != nova-common ]] || sed -i '1a test ! -e /run/broken || exit 1' unpacked/DEBIAN/postinst
  if [[ -v CLOSES[$name] ]]; then
    log=unpacked/usr/share/doc/$name/changelog.Debian.gz
    { printf '%s (%s+lab1) trixie; urgency=high\n\n  * Fix %s.\n\n' "$name" "$version" "${CLOSES[$name]}" && zcat "$log"; } | gzip >changelog
    mv changelog "$log"
  fi
  dpkg-deb -Znone --build unpacked "$name.deb" >/dev/null
  rm -r unpacked "$file"
  dpkg-deb --field "$name.deb"
  printf 'Filename: %s\nSize: %s\nSHA256: %s\n\n' "$name.deb" "$(stat -c %s "$name.deb")" "$(sha256sum "$name.deb" | cut -d' ' -f1)"
done >index
mv index Packages
systemd-run --unit archive python3 -m http.server --bind "$1" --directory /srv/archive 8000
