# shellcheck shell=bash
# updates, verify: dpkg has finished with each package.

verify() {
  local left
  left=$(dpkg-query -W -f '${db:Status-Abbrev}${Package}\n' | sed -n 's/^.[UFH].//p' | paste -sd ' ')
  [[ -z $left ]] || {
    echo "half installed: $left. Fix: see /var/log/apt/term.log"
    return 1
  }
}
