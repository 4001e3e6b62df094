#!/bin/sh
# repair.sh FILE COMMAND...: runs before an OVN database starts. On a full disk, ovsdb-server skips records of its Raft log, and then refuses
# that file at its next start. Keep what comes before the gap. The leader sends the rest again: COMMAND asks if there is one.
set -eu
file=$1
shift
record=$(ovsdb-tool check-cluster "$file" 2>&1 |
  sed -nE 's/.*: record ([0-9]+) (advances commit index|with index [0-9]+ skips past) .*/\1/p')
[ -n "$record" ] || exit 0
"$@" >/dev/null || {
  echo "$file is damaged: expected a leader on another controller, got none. Fix: start the others. If theirs are damaged too," \
    "give up this copy's newest changes: $0 $file true" >&2
  exit 1
}
cp -p "$file" "$file.damaged"
# A record is two lines.
sed -i "$((2 * record))q" "$file"
echo "$file: removed all from record $record on, because the log has a gap there. $file.damaged is a copy"
