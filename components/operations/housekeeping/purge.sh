# shellcheck shell=bash
# housekeeping, daily: each service's own commands remove its old rows. One that fails doesn't stop the others.

has_vip || exit 0
# If this fails, no row goes.
[[ -z $(param measures) ]] || meter
days=$(param days)
before=$(date --utc --date "-$days days" +%F)
failed=
while read -r account fine command; do
  command=${command//\{days\}/$days}
  command=${command//\{date\}/$before}
  # shellcheck disable=SC2086 # words
  as "$account" $command </dev/null || (($? == fine)) || failed+="${failed:+, }\`$command\`"
done < <(param commands)
[[ -z $failed ]] || fail "expected a purge of old rows, got an error from $failed"
