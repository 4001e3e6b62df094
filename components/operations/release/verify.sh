# shellcheck shell=bash
# release, check: the environment is there.

# sudo ignores a file with a dot in its name.
sudoers() { echo "/etc/sudoers.d/openstack-$(basename "${1//./-}")"; }

verify() {
  [[ ! -x $(param home)/bin/python3 ]] || return 0
  # The lock file has changed, and the daemons still run from the former environment.
  if checking && [[ ! -e $(sudoers "$(param home)") ]]; then
    echo "comes with the next up"
    return
  fi
  echo "$(param home) is missing. Fix: pulumi up --replace '**::release-copy-$STEP_HOST', then ./cloud drift"
  return 1
}
