# shellcheck shell=bash
# manila-share, start: Pacemaker may run it on this controller, with its newest configuration.

allowed_here
verified "$START_SECONDS"
