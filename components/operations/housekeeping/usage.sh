#!/usr/bin/env bash
# Runs the notices on standard input, and keeps a week of how full things are. `capacity` of notices.sh makes its forecast from that.
set -euo pipefail
file=/var/lib/openstack-ha/usage

# 3: a service doesn't answer, which its check reports.
answers=$(openstack-ha-step --check) || (($? == 3))
{
  [[ ! -e $file ]] || awk -v oldest=$((EPOCHSECONDS - 7 * 86400)) '$1 > oldest' "$file"
  jq -r '.[].facts[]' <<<"$answers" | sed -n "s/^usage/$EPOCHSECONDS/p"
} >"$file.new"
mv "$file.new" "$file"
