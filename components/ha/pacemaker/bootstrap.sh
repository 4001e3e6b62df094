# shellcheck shell=bash
# pacemaker, bootstrap: the cluster's options, resources and constraints are those of the plan. Pacemaker's own tools
# verify, compare and patch the whole configuration at once. The cluster then moves to the new state by itself.

candidate() { CIB_file=$STEP_DIR/candidate.xml cibadmin "$@"; }

option_value() {
  candidate --query --xpath "//cluster_property_set[@id='cib-bootstrap-options']/nvpair[@name='$1']" 2>/dev/null |
    sed -n 's/.*value="\([^"]*\)".*/\1/p'
}

set_option() {
  candidate --modify --allow-create --scope crm_config --xml-text \
    "<cluster_property_set id=\"cib-bootstrap-options\"><nvpair id=\"cib-bootstrap-options-$1\" name=\"$1\" value=\"$2\"/></cluster_property_set>"
}

# A controller that hears of its own fencing still has its VIPs, so it reboots at once. A container shares its machine's kernel, and
# must never try that.
planned_options() {
  param options
  systemd-detect-virt --quiet --container || echo fence-reaction=panic
}

# Pacemaker and these scripts set them.
KEPT='^(cluster-infrastructure|cluster-name|dc-version|have-watchdog|last-lrm-refresh|openstack-ha-.*)$'

# unplanned_options: names of those that somebody has set by hand.
unplanned_options() {
  candidate --query --xpath "//cluster_property_set[@id='cib-bootstrap-options']/nvpair" 2>/dev/null |
    sed -n 's/.* name="\([^"]*\)".*/\1/p' | grep -vE "$KEPT" | grep -vxF -f <(planned_options | cut -d= -f1) || true
}

unset_option() {
  candidate --delete --xpath "//cluster_property_set[@id='cib-bootstrap-options']/nvpair[@name='$1']"
}

# push ORIGINAL NEW: apply all differences between two whole configurations at once.
push() {
  local out
  out=$(crm_verify --xml-file "$2" 2>&1) ||
    fail "expected a valid cluster configuration, got from crm_verify: $(tail -n 1 <<<"$out")"
  crm_diff --original "$1" --new "$2" --no-version >"$STEP_DIR/patch.xml" || true
  out=$(cibadmin --patch --xml-file "$STEP_DIR/patch.xml" 2>&1) ||
    fail "expected Pacemaker to accept the plan's configuration, got: $(tail -n 1 <<<"$out")"
}

# galera_members FILE: the members in the agent's parameters, one per line. Nothing if there is no Galera yet.
galera_members() {
  CIB_file=$1 cibadmin --query --xpath "//primitive[@id='galera']/instance_attributes/nvpair[@name='cluster_host_map']" 2>/dev/null |
    sed -n 's/.* value="\([^"]*\)".*/\1/p' | tr ';' '\n' | sort || true
}

# Galera runs, and the plan only adds members, or only removes some.
galera_members_change() {
  local before=$STEP_DIR/members.before after=$STEP_DIR/members.after
  galera_members "$STEP_DIR/present.xml" >"$before"
  galera_members "$STEP_DIR/candidate.xml" >"$after"
  [[ -s $before && (-z $(comm -23 "$before" "$after") || -z $(comm -13 "$before" "$after")) ]] || return 1
  # An interrupted run may have left it unmanaged with the new list.
  ! cmp -s "$before" "$after" || galera_unmanaged || return 1
  [[ $(sql "SHOW STATUS LIKE 'wsrep_cluster_status'" 2>/dev/null | cut -f2) == Primary ]]
}

galera_unmanaged() { cibadmin --query --xpath "//clone[@id='galera-clone']//nvpair[@name='is-managed'][@value='false']" >/dev/null 2>&1; }

# Pacemaker restarts a resource with new parameters on all hosts at once, and the database would be down. Running members know each
# other, and only new ones need the list. So Pacemaker does not manage Galera while the list changes, and then reads its state again.
push_members() {
  local managed=(--resource galera-clone --meta) settled=yes
  cp "$STEP_DIR/candidate.xml" "$STEP_DIR/unmanaged.xml"
  CIB_file=$STEP_DIR/unmanaged.xml crm_resource "${managed[@]}" --set-parameter is-managed --parameter-value false >/dev/null
  push "$STEP_DIR/present.xml" "$STEP_DIR/unmanaged.xml"
  crm_resource --refresh --resource galera-clone >/dev/null || settled=no
  crm_resource --wait --timeout "$((60 * TIME_FACTOR))s" >/dev/null || settled=no
  # In any case: an unmanaged database is worse than one that restarts.
  crm_resource "${managed[@]}" --delete-parameter is-managed >/dev/null
  [[ $settled == yes ]] ||
    fail "expected Pacemaker to look at Galera again within $((60 * TIME_FACTOR)) s, got no end of its work. Fix: see \`pcs status\`, then run \`./cloud up\` again"
}

# services_in FILE: the resources that run only once, by name.
services_in() {
  { CIB_file=$1 cibadmin --query --xpath "//resources/primitive[@class='systemd']" 2>/dev/null || true; } |
    sed -n 's/.*<primitive.* id="\([^"]*\)".*/\1/p' | sort
}

has_stopped() { [[ $(crm_resource --resource "$1" --locate 2>&1) == *"is NOT running"* ]]; }

# A resource that has left the configuration gets 20 s to stop, whatever its own limit was. If it needs longer, its host is fenced.
stop_removed() {
  local name
  for name in $(comm -23 <(services_in "$STEP_DIR/present.xml") <(services_in "$STEP_DIR/candidate.xml")); do
    crm_resource --resource "$name" --meta --set-parameter target-role --parameter-value Stopped >/dev/null
    wait_for 180 "Pacemaker to stop $name" has_stopped "$name"
  done
}

push_candidate() {
  stop_removed
  if galera_members_change; then push_members; else push "$STEP_DIR/present.xml" "$STEP_DIR/candidate.xml"; fi
}

put_section() {
  candidate --modify --allow-create --scope configuration --xml-text "<$1/>" 2>/dev/null || true
  candidate --replace --scope "$1" --xml-file "$STEP_DIR/$1.xml"
}

# A retired controller has left Corosync's list by now.
forget_retired() {
  local name
  for name in $(cibadmin --query --scope nodes | sed -n 's/.*<node .*uname="\([^"]*\)".*/\1/p'); do
    grep -qx " *name: $name" /etc/corosync/corosync.conf || change "forgot $name" crm_node --force --remove "$name"
  done
}

configure_cluster() {
  local option name value section differing=() sections=()
  forget_retired
  # Read under the lock: another controller may have done it all a moment ago.
  cibadmin --query >"$STEP_DIR/present.xml"
  cp "$STEP_DIR/present.xml" "$STEP_DIR/candidate.xml"
  while IFS= read -r option; do
    name=${option%%=*} value=${option#*=}
    [[ $(option_value "$name") == "$value" ]] || {
      differing+=("$option")
      set_option "$name" "$value"
    }
  done < <(planned_options)
  while IFS= read -r name; do
    differing+=("no $name")
    unset_option "$name"
  done < <(unplanned_options)
  for section in rsc_defaults resources constraints fencing-topology; do
    candidate --query --scope "$section" >"$STEP_DIR/section.xml" 2>/dev/null || printf '<%s/>' "$section" >"$STEP_DIR/section.xml"
    param "$section" >"$STEP_DIR/$section.xml"
    crm_diff --no-version --original "$STEP_DIR/section.xml" --new "$STEP_DIR/$section.xml" >/dev/null || sections+=("$section")
  done
  differing+=("${sections[@]}")
  if [[ " ${sections[*]} " == *" resources "* ]]; then
    # Pacemaker refuses a constraint of a deleted resource.
    candidate --replace --scope constraints --xml-text '<constraints/>'
    sections+=(constraints)
  fi
  for section in "${sections[@]}"; do put_section "$section"; done
  ((${#differing[@]})) || return 0
  change "cluster configuration (${differing[*]})" push_candidate
}

finish_restart
if ! checking && ! sbd_chosen && sbd_runs; then wait_for 10 "working fencing devices before SBD stops" devices_answer; fi
with_cluster_lock pacemaker-bootstrap configure_cluster
if ! sbd_chosen; then sbd_off; fi
checking || wait_for "$START_SECONDS" "pacemaker healthy on $STEP_HOST" cluster_healthy
# Briefly: a BMC may lock an account after many wrong passwords.
verified 30
