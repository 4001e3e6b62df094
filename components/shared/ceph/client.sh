# shellcheck shell=bash
# ceph: the command, with a limit. Without a majority of monitors it would wait for ever.

# The command first loads and parses all that Ceph can do, which is two thirds of its time. So frequent questions go through the library.
ceph() {
  case $* in
    "status --format json" | "quorum_status --format json" | "osd dump --format json" | "osd tree --format json")
      timeout 30 python3 -c '
import json, rados, sys
with rados.Rados(conffile="") as cluster:
    failed, answer, reason = cluster.mon_command(json.dumps({"prefix": " ".join(sys.argv[1:-2]), "format": "json"}), b"")
if failed:
    sys.exit(reason or 1)
print(answer.decode())' "$@" </dev/null
      ;;
    *) timeout 30 ceph "$@" </dev/null ;;
  esac
}
