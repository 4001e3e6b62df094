# shellcheck shell=bash
# instance-ha, notices: silent BMCs, and evacuations.

[[ ! -e $STEP_STATE/silent-bmcs ]] ||
  sed "s/.*/the BMC of & doesn't answer, so its servers can't be evacuated. Fix: check its cable and password/" "$STEP_STATE/silent-bmcs" | for_each attention bmc
last_day --unit openstack-ha-instances | sed -nE '/(switched off|cut off from its disks|reaches its disks again|started on other hosts|its servers migrate)$/p' | counted | for_each repaired
