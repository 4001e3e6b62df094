# shellcheck shell=bash
# start, of a service whose restart no user notices: it waits for no other host, and needs no Pacemaker.

with_restart_lock() { "$@"; }
