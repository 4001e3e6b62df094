# shellcheck shell=bash
# updates: the CVEs that each package's changelog names since the installed version, as `PACKAGE runs|replaced CVE...`.

# has_locked_module PACKAGE...: one of them has a Python package that the lock file names.
has_locked_module() {
  dpkg-query --listfiles "$@" | sed -nE 's,^/usr/lib/python3/dist-packages/([^/-]+)(-[^/]*)?\.(dist|egg)-info$,\L\1,p' |
    tr ._ - | grep -xFf <(param locked) >/dev/null
}

# is_replaced PACKAGE: OpenStack's environment has its own version of that code. A package such as nova-api only starts it.
is_replaced() {
  local source architecture related=("$1")
  [[ -n $(param locked) ]] || return 1
  read -r source architecture < <(dpkg-query -W -f '${source:Package} ${Architecture}\n' "$1")
  [[ $architecture != all ]] || mapfile -t related < <(packages_from "$source" | cut -d ' ' -f 1)
  has_locked_module "${related[@]}"
}

# closed_by PACKAGE VERSION
closed_by() {
  local installed line head='^[a-z0-9][^ ]* \(([^)]+)\) '
  installed=$(dpkg-query -W -f '${source:Version}' "$1")
  unpack "$1" "$2"
  # Some have only a link to that of another package.
  while IFS= read -r line; do
    if [[ ! $line =~ $head ]]; then
      echo "$line"
    elif dpkg --compare-versions "${BASH_REMATCH[1]}" le "$installed"; then
      break
    fi
  done < <(find "$APT/new/files" -type f -path '*/share/doc/*' \( -name changelog.Debian.gz -o -name changelog.gz \) | sort | head -n 1 | xargs -r zcat) |
    { grep -oE 'CVE-[0-9]{4}-[0-9]+' || (($? == 1)); } | sort -u | paste -sd ' ' >"$STEP_DIR/closed"
  output "$1 $(is_replaced "$1" && echo replaced || echo runs) $(<"$STEP_DIR/closed")"
  rm -r "$APT/new"
}

while read -r name version; do closed_by "$name" "$version"; done < <(param packages)
