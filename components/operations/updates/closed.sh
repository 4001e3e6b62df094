# shellcheck shell=bash
# updates: the CVEs that each package's changelog names since the installed version.

# closed_by PACKAGE VERSION
closed_by() {
  local installed line head='^[a-z0-9][^ ]* \(([^)]+)\) '
  installed=$(dpkg-query -W -f '${source:Version}' "$1")
  rm -rf "$APT/new"
  install -d -o _apt "$APT/new"
  (cd "$APT/new" && apt-get -qq download "$1=$2")
  dpkg-deb --extract "$APT"/new/*.deb "$APT/new/files"
  # Some have only a link to that of another package.
  while IFS= read -r line; do
    if [[ ! $line =~ $head ]]; then
      echo "$line"
    elif dpkg --compare-versions "${BASH_REMATCH[1]}" le "$installed"; then
      break
    fi
  done < <(find "$APT/new/files" -type f -path '*/share/doc/*' \( -name changelog.Debian.gz -o -name changelog.gz \) | sort | head -n 1 | xargs -r zcat) |
    { grep -oE 'CVE-[0-9]{4}-[0-9]+' || (($? == 1)); } | sort -u | paste -sd ' ' >"$STEP_DIR/closed"
  output "$1 $(<"$STEP_DIR/closed")"
  rm -r "$APT/new"
}

while read -r name version; do closed_by "$name" "$version"; done < <(param packages)
