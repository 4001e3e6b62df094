# shellcheck shell=bash
# pacemaker, start: Corosync and Pacemaker run, and every controller is a member of one quorate cluster.

mapfile -t members < <(param members)

is_known() { cibadmin --query --xpath "//node_state[@uname='$1']" >/dev/null 2>&1; }

# Pacemaker fences each node in Corosync's list that it has not seen, as soon as another one joins. But a new controller has never run
# anything for this cluster, so it counts as shut down until it starts.
expect_newcomers() {
  local known name id
  known=$(cibadmin --query --scope nodes 2>/dev/null) || return 0
  while read -r name id; do
    [[ $known != *" uname=\"$name\""* ]] || continue
    # This fails if another controller was faster, so it never overwrites the state of a member.
    cibadmin --create --scope status --xml-text \
      "<node_state id=\"$id\" uname=\"$name\" in_ccm=\"0\" crmd=\"0\" join=\"down\" expected=\"down\"/>" 2>/dev/null || is_known "$name" ||
      fail "expected Pacemaker to accept the new controller $name, got an error from cibadmin. Fix: see \`pcs status\`"
  done < <(awk '$1 == "name:" { name = $2 } $1 == "nodeid:" { print name, $2 }' /etc/corosync/corosync.conf)
}

reload_corosync() {
  expect_newcomers
  # Corosync takes new timers and keys while it runs: no restart, no failover.
  corosync-cfgtool -R >/dev/null || fail "expected Corosync to reload its configuration, got: $(unit_problem corosync)"
}

# A cluster that starts for the first time waits dc-deadtime (20 s by default) for a coordinator that cannot exist yet. So Pacemaker
# gets the plan's options before its first start.
write_first_options() {
  local option pairs="" cib=/var/lib/pacemaker/cib/cib.xml
  while IFS= read -r option; do
    pairs+="<nvpair id=\"cib-bootstrap-options-${option%%=*}\" name=\"${option%%=*}\" value=\"${option#*=}\"/>"
  done < <(param options)
  install -d -o hacluster -g haclient -m 750 "${cib%/*}"
  CIB_file=$cib cibadmin --empty >"$STEP_DIR/cib.xml"
  CIB_file=$STEP_DIR/cib.xml cibadmin --modify --allow-create --scope crm_config --xml-text \
    "<cluster_property_set id=\"cib-bootstrap-options\">$pairs</cluster_property_set>"
  install -o hacluster -g haclient -m 600 "$STEP_DIR/cib.xml" "$cib.new"
  mv "$cib.new" "$cib"
}

# save_metadata FILE: for fence_async.
save_metadata() {
  install -D -m 644 "$STEP_DIR/metadata" "$1.new"
  mv "$1.new" "$1"
}

for wrapper in /usr/sbin/fence_*_async; do
  [[ -e $wrapper ]] || continue
  agent=$(basename "$wrapper" _async) saved=/var/cache/openstack-ha/$agent.xml
  "/usr/sbin/$agent" <<<action=metadata >"$STEP_DIR/metadata" || fail "expected $agent to describe itself, got an error. Fix: see the log"
  cmp -s "$STEP_DIR/metadata" "$saved" || change "metadata of $agent" save_metadata "$saved"
done

finish_restart
if sbd_chosen; then sbd_on; fi

conf=(/etc/corosync/corosync.conf /etc/corosync/authkey)
units_up corosync.service "${conf[@]}"
reloaded corosync.service reload_corosync "${conf[@]}"
[[ -e /var/lib/pacemaker/cib/cib.xml ]] || change "first cluster options" write_first_options
units_up pacemaker.service

# A majority is enough: a host can be down while another is changed, and `status` names it.
majority() {
  local online
  online=$(crm_mon --one-shot --output-as=xml 2>/dev/null | grep -c '<node .*online="true"') || true
  # With the witness's vote, half of them are enough.
  ((online > ${#members[@]} / 2)) || { ((2 * online == ${#members[@]})) && corosync-quorumtool -s >/dev/null; } || {
    echo "$online of ${#members[@]} controllers online"
    return 1
  }
  [[ -n $(crmadmin --dc_lookup --quiet 2>/dev/null) ]] || {
    echo "no coordinator elected"
    return 1
  }
}

checking || wait_for "$START_SECONDS" "a quorate cluster of ${members[*]}" majority

mapfile -t watch_files < <(param watch_files)
units_running openstack-ha-external.service "${watch_files[@]}"
