# shellcheck shell=bash
# cinder-backends, start: Pacemaker may run the volume service on this controller, with its newest configuration.

target=$(param target)
units_up "$target"
helpers_run >/dev/null || change "started the units of $target" start_units "$target"

[[ -z $(param backends) ]] || allowed_here

verified "$START_SECONDS"
