# shellcheck shell=bash
# release, check: the environment is there.

verify() {
  [[ -x $(param home)/bin/python3 ]] || {
    echo "$(param home) is missing. Fix: pulumi up --replace '**::release-copy-$STEP_HOST', then ./cloud drift"
    return 1
  }
}
