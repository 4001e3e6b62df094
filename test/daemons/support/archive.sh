# shellcheck shell=bash
# A small archive of Debian's on an image's loopback, with a snapshot service.

# deb NAME VERSION [FIELD...]: builds it in the current folder. It has $FILE with $TEXT, and $CVE in its newest change.
deb() {
  local root
  root=$(mktemp -d)
  chmod 755 "$root"
  mkdir -p "$root"/{DEBIAN,usr/share/doc/"$1"}
  printf '%s\n' "Package: $1" "Version: $2" "Architecture: ${ARCHITECTURE-all}" "Maintainer: test" "Description: test" "${@:3}" >"$root/DEBIAN/control"
  printf '%s (%s) trixie; urgency=high\n\n  * %s\n\n' "$1" "$2" "${CVE-}" "$1" 1 CVE-2000-0001 | gzip >"$root/usr/share/doc/$1/changelog.Debian.gz"
  [[ -z ${FILE-} ]] || install -D /dev/stdin "$root/$FILE" <<<"${TEXT-}"
  dpkg-deb -Znone --build "$root" . >/dev/null
}

# kernel NUMBER: one of 2 MiB.
kernel() {
  local FILE=boot/vmlinuz-6.12.$1 TEXT
  printf -v TEXT %2097152s ""
  deb "linux-image-6.12.$1" "$1"
}

# publish FOLDER: with the packages of the current folder. As with Debian's security server, only its Release file leads to its snapshots.
publish() {
  local file list=main/binary-all/Packages suite=$1/dists/trixie-security
  mkdir -p "$suite/${list%/*}"
  for file in *.deb; do
    cp "$file" "$1"
    dpkg-deb --field "$file"
    printf 'Filename: %s\nSize: %s\nSHA256: %.64s\n\n' "$file" "$(wc -c <"$file")" "$(sha256sum <"$file")"
  done >"$suite/$list"
  printf '%s\n' "Origin: Debian" "Label: Debian-Security" "Suite: trixie-security" "Date: $(date -Ru)" "Architectures: all" "Components: main" \
    SHA256: " $(sha256sum <"$suite/$list" | cut -c -64) $(wc -c <"$suite/$list") $list" >"$suite/Release"
}

# The host forgets the image's packages and sources, so that apt is quick.
serve_archive() {
  rm -rf /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/*proxy* /var/lib/apt/{lists/*,extended_states} /var/lib/dpkg/triggers/*
  : >/var/lib/dpkg/status
  echo "deb [trusted=yes] http://127.0.0.1:8000/live trixie-security main" >/etc/apt/sources.list
  echo 'Acquire::Snapshots::URI::Override::Label::Debian-Security "http://127.0.0.1:8000/@SNAPSHOTID@/";' >/etc/apt/apt.conf.d/50snapshots
  python3 -m http.server --bind 127.0.0.1 --directory /srv &>/dev/null &
  curl --silent --retry 60 --retry-delay 1 --retry-connrefused --output /dev/null 127.0.0.1:8000
}
