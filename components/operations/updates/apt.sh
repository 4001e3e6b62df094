# shellcheck shell=bash
# updates: apt with the next state of the archive, and with lists and downloads of its own.

APT=$STEP_STATE/update/apt
# What the host has to restart, from before its update until it is healthy again.
# shellcheck disable=SC2034
OWED=$STEP_STATE/update/owed

apt-get() { command apt-get -c "$APT/conf" "$@"; }

read_archive() {
  mkdir -p "$APT/lists/partial" "$APT/cache/archives/partial"
  param sources >"$APT/sources.list"
  {
    # apt's own, for a host that had updates.sources until now.
    printf '%s\n' 'Dir::Etc::SourceList "sources.list";' 'Dir::Etc::SourceParts "sources.list.d";'
    printf '%s\n' "Dir::State::Lists \"$APT/lists\";" "Dir::Cache \"$APT/cache\";"
    param apt | sed "s|\"LIST\"|\"$APT/sources.list\"|"
  } >"$APT/conf"
  refresh_lists --error-on=any 2>"$STEP_DIR/apt" ||
    fail "expected the package lists, got: $(grep -m 1 '^E:' "$STEP_DIR/apt"). Fix: let the host reach that server, or set updates.sources"
}

# would ARGUMENT...: a line `PACKAGE FROM TO` for each change that apt-get would make. `-` is no version.
would() {
  apt-get --simulate --no-install-recommends "$@" | sed -nE '
    s/^Inst (\S+) \[(\S+)\] \((\S+) .*/\1 \2 \3/p
    s/^Inst (\S+) \((\S+) .*/\1 - \2/p
    s/^Remv (\S+) \[(\S+)\].*/\1 \2 -/p' | sort -u
}

# unpack PACKAGE VERSION: into $APT/new/files.
unpack() {
  rm -rf "$APT/new"
  install -d -o _apt "$APT/new"
  (cd "$APT/new" && apt-get -qq download "$1=$2")
  dpkg-deb --extract "$APT"/new/*.deb "$APT/new/files"
}

# Packages of one version of the kernel. apt-get would keep them all, until /boot is full.
# shellcheck disable=SC2034
KERNEL='^linux-(headers|image|kbuild)-[0-9]'

# packages_from SOURCE: a line `PACKAGE VERSION` for each that is installed.
packages_from() {
  dpkg-query -W -f '${db:Status-Status} ${source:Package} ${Package} ${Version}\n' |
    awk -v source="$1" '$1 == "installed" && $2 == source { print $3, $4 }'
}
