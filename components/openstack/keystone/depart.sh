# shellcheck shell=bash
# keystone, depart: this host can't make tokens. It derives their keys itself, so they are not among the plan's files.

emptied /etc/keystone/fernet-keys
