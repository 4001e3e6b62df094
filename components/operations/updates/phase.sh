# shellcheck shell=bash
# updates: one service's part, before or after the packages change.

if [[ $(param phase) == before ]]; then
  before_update
else
  [[ $(param reboot) == true ]] || after_update
  verified "$START_SECONDS"
  finish_update
fi
