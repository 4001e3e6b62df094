#!/bin/bash
# due.sh VIP: succeeds on the controller with that address, if an amphora may need repair. It saves the start of Python.
set -euo pipefail

[[ -n $(ip -brief address show to "$1") ]] || exit 1
[[ -n $(mariadb --skip-ssl --batch --skip-column-names <<<"$(<"${0%/*}/amphorae.sql") SELECT 1 FROM due LIMIT 1") ]]
