# shellcheck shell=bash
# The daemon runs, and the kernel has the site's rules.

verify() {
  local wanted loaded
  units_active auditd.service || return
  wanted=$(param rules)
  loaded=$(auditctl -l -k site | grep -c site) || true
  ((loaded == wanted)) || {
    echo "expected $wanted audit rules, got $loaded"
    return 1
  }
}
