# shellcheck shell=bash
# restore, notices: why the cloud is closed.

[[ ! -e $(param closed) ]] ||
  attention closed "the cloud is closed to users and starts no servers, because its records are those of a backup. Fix: ./cloud restore --repair"
