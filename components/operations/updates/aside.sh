# shellcheck shell=bash
# updates: package lists for a mere look. An update that is under way on this host still needs its own.

# shellcheck disable=SC2034
APT=$STEP_STATE/update-list
