# shellcheck shell=bash
# qdevice, verify: it runs. A witness that is away is no fault of this host.

verify() {
  local status
  units_active "$(param units)" || return 1
  status=$(timeout 10 corosync-qdevice-tool -s 2>&1) || {
    echo "corosync-qdevice does not answer on $STEP_HOST"
    return 1
  }
  if grep -q '^State:\s*Connected' <<<"$status"; then
    echo "reaches the witness"
  else
    echo "warning: the witness doesn't answer, so the cloud would stop with either room"
  fi
}
