# shellcheck shell=bash
# unfinished, start: its timer runs. Each run reads the newest files.

checking || reload_units "$(param name).service" "$(param name).timer"
units_up "$(param name).timer"
verified 30
