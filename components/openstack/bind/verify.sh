# shellcheck shell=bash
# bind, verify: it runs, and answers its control program.

verify() { units_active named.service && timeout 10 rndc status >/dev/null; }
