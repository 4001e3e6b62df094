# shellcheck shell=bash disable=SC2154
# acme: this controller's HAProxy shows the renewed certificate.

reload_haproxy() {
  ! systemctl is-active --quiet haproxy.service || systemctl reload haproxy.service ||
    fail "expected haproxy to reload, got: $(unit_problem haproxy.service)"
}

# The check of MariaDB reports a database that doesn't answer. A check has no part in this: the timer comes within minutes.
if ! checking && candidate=$(renewed); then
  # It outlasts a run that is killed before the reload.
  due=$STEP_STATE/acme-reload
  found=$(best "$served" "$candidate")
  [[ $found != "$candidate" ]] || touch "$due"
  serve "$found"
  if [[ -e $due ]]; then
    mapfile -t files < <(param files)
    reloaded haproxy.service reload_haproxy "${files[@]}"
    rm "$due"
  fi
fi
