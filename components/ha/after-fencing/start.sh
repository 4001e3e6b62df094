# shellcheck shell=bash
# after-fencing, start: its socket listens, and Pacemaker alerts it. The operator's own alerts stay.

mapfile -t files < <(param files)
socket=$(param units)
checking || reload_units "$socket"
units_up "$socket" "${files[@]}"
listen_again() { systemctl restart "$socket"; }
reloaded "$socket" listen_again "${files[@]}"

has_alert() {
  cibadmin --query --xpath "//alert[@id='after-fencing']" >"$STEP_DIR/present.xml" 2>/dev/null &&
    crm_diff --no-version --original "$STEP_DIR/present.xml" --new "$STEP_DIR/alert.xml" >/dev/null
}
put_alert() {
  cibadmin --modify --allow-create --scope configuration --xml-text '<alerts/>'
  cibadmin --delete --xml-text '<alert id="after-fencing"/>'
  cibadmin --create --scope alerts --xml-file "$STEP_DIR/alert.xml"
}
ensure_alert() { has_alert || change "Pacemaker's alert" put_alert; }

param alert >"$STEP_DIR/alert.xml"
if [[ -n $(param alert) ]]; then has_alert || with_cluster_lock pacemaker-bootstrap ensure_alert; fi
verified 30
