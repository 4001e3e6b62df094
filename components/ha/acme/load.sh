# shellcheck shell=bash disable=SC2154
# acme: this controller's HAProxy shows the renewed certificate.

reload_haproxy() {
  ! systemctl is-active --quiet haproxy.service || systemctl reload haproxy.service ||
    fail "expected haproxy to reload, got: $(unit_problem haproxy.service)"
}

# It outlasts a run that is killed before the reload.
due=$STEP_STATE/acme-reload
replace_for_reload() {
  touch "$due"
  replace_served
}

# The check of MariaDB reports a database that doesn't answer. A certificate that waits is no drift: the timer comes within minutes.
if ! checking && candidate=$(renewed); then
  serve_newest replace_for_reload "$candidate"
  if [[ -e $due ]]; then
    mapfile -t files < <(param haproxy_files)
    reloaded haproxy.service reload_haproxy "${files[@]}"
    rm -f "$due"
  fi
fi
