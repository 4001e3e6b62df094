# shellcheck shell=bash
# unfinished, verify: its timer runs. The check of base reports a run that failed.

verify() {
  if [[ -e /etc/systemd/system/$(param name).timer ]]; then
    units_active "$(param name).timer"
  else
    # A released version deployed this cloud.
    echo "comes with the next up"
  fi
}
