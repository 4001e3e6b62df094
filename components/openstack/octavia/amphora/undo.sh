# shellcheck shell=bash
# amphora, stop: users can't choose the flavor whose provider is gone. prepare.py enables it again.

# Not through the API: Octavia may be removed in the same `up`, and come back without amphorae.
offered="name = 'amphora' AND enabled"
# The first `up` with amphorae may have ended before Octavia had its tables.
found=$(sql_latest "SHOW DATABASES LIKE 'octavia'")
[[ -z $found ]] || found=$(sql "SHOW TABLES FROM octavia LIKE 'flavor'")
[[ -z $found ]] || found=$(sql "SELECT id FROM octavia.flavor WHERE $offered")
[[ -z $found ]] || change "disabled Octavia's flavor amphora" retry_transient_sql sql "UPDATE octavia.flavor SET enabled = 0 WHERE $offered"
