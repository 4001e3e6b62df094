#!/bin/bash
# Pacemaker's alert agent: passes a successful fencing, and the start of a VIP on this controller, to after-fencing.py.
# shellcheck disable=SC2154 # Pacemaker sets them
set -eu

[[ $CRM_alert_rc == 0 ]] || exit 0
if [[ $CRM_alert_kind == fencing && $CRM_alert_desc != "Operation on "* ]]; then
  news="fenced $CRM_alert_node"
elif [[ $CRM_alert_kind == resource && $CRM_alert_task == start && $CRM_alert_rsc == vip-* ]]; then
  news="vip ${CRM_alert_rsc#vip-}"
else
  exit 0
fi
echo "$news" >"/dev/tcp/$CRM_alert_recipient"
