# shellcheck shell=bash
# pacemaker, notices: what it has restarted, and which controllers it has fenced.

last_day --identifier pacemaker-schedulerd | sed -nE 's/.*Actions: Recover +([^ :]+).*/Pacemaker restarted \1/p' | sort -u | for_each repaired

has_vip || exit 0
declare -A fenced=()
history=$(timeout 20 stonith_admin --history '*' --verbose --output-as=xml)
while read -r target at; do
  at=$(date --date "$at" +%s)
  ((at < EPOCHSECONDS - 86400)) || repaired "Pacemaker fenced $target at $(date --utc --date "@$at" '+%H:%M UTC')"
  ((at < ${fenced[$target]:-0})) || fenced[$target]=$at
done < <(sed -nE '/status="success"/s/.* target="([^"]*)".* completed="([^"]*)".*/\1 \2/p' <<<"$history")
for target in "${!fenced[@]}"; do metric "fenced_time_seconds{target=\"$target\"}" "${fenced[$target]}"; done
