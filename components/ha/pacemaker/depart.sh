# shellcheck shell=bash
# pacemaker, depart: this host has no old configuration to join the cluster with.

emptied /var/lib/pacemaker/cib
write_state left-cluster </dev/null
