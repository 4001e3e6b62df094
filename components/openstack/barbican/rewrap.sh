# shellcheck shell=bash
# barbican, verify: the projects' keys are encrypted with the key from the new seed, before the old one goes.

is_rewrapped() {
  sql_latest "SELECT plugin_meta FROM barbican.kek_data WHERE plugin_meta IS NOT NULL AND NOT deleted" | python3 -c '
import sys
from cryptography.fernet import Fernet
key = Fernet(open(sys.argv[1]).read())
for line in sys.stdin:
    key.decrypt(line.strip())' "$(secret_file barbican-kek-1)" 2>/dev/null
}

# The command reports success also if it has skipped a project.
rewrap() {
  as barbican barbican-manage simple_crypto rewrap_pkek
  is_rewrapped || fail "expected all of Barbican's keys under the new one, got some under the old. Fix: see the log, then run \`./cloud up\` again"
}

is_rewrapped || change "keys of projects" with_cluster_lock barbican-keys rewrap
