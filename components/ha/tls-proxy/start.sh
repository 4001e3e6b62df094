# shellcheck shell=bash
# start, of a TLS proxy: it runs with the newest configuration and certificates.

mapfile -t files < <(param files)
proxy=$(param units)

reload_proxy() { systemctl reload "$proxy" || fail "expected $proxy to reload, got: $(unit_problem "$proxy")"; }

units_up "$proxy" "${files[@]}"
reloaded "$proxy" reload_proxy "${files[@]}"
verified "$START_SECONDS"
