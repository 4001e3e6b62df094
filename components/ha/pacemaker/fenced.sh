#!/bin/bash
# If it died in a step of `up`, the other hosts' steps would wait ten minutes for its locks.
#
#   fenced.sh HOST
set -euo pipefail
# shellcheck source=../../../scripts/lib/locks.sh
. /usr/local/lib/openstack-ha/locks.sh

for name in $(cluster_locks); do release_locks_of "$1" cluster "$name"; done
