# shellcheck shell=bash
# after-fencing, verify: its socket listens. A cloud of an older version has none, and is healthy without.

verify() {
  local socket
  socket=$(param units)
  if [[ -e /etc/systemd/system/$socket ]]; then units_active "$socket"; else echo "comes with the next up"; fi
}
