# shellcheck shell=bash
# acme, stop: a run may have failed because its secrets were gone already. No later run would end that notice.

! systemctl is-failed --quiet "$(param job)" || change "reset $(param job)" systemctl reset-failed "$(param job)"
