# shellcheck shell=bash
# arbitrator, verify: it is connected to a member of Galera. It ends by itself if it joins no primary component within 30 s.

verify() {
  local count
  units_active "$(param units)" || return 1
  count=$(ss --tcp --no-header state established '( sport = :4567 or dport = :4567 )' | wc -l)
  ((count > 0)) || {
    echo "Galera's arbitrator is connected to no member"
    return 1
  }
  echo "connected to $count members"
}
