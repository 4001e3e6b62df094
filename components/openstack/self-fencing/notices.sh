# shellcheck shell=bash
# self-fencing, notices: silences and reboots.

last_day --unit openstack-ha-self-fencing | sed -nE '/(are silenced|it reboots)$/p' | counted | for_each repaired
