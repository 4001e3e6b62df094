# shellcheck shell=bash
# cinder-lvm, configure, on a host that is no controller: Debian's own unit has no configuration here.

units_disabled cinder-volume.service
