# shellcheck shell=bash
# Starts and stops SBD, which works only together with Corosync and Pacemaker. While stonith-watchdog-timeout is set, the cluster
# trusts that a lost controller resets itself. So `start` runs SBD everywhere before `bootstrap` sets that option, and `bootstrap`
# removes the option before it stops SBD.

SBD_PLANNED=/etc/openstack-ha/sbd
# SBD and Pacemaker read this one. It changes only while both are stopped.
SBD_IN_USE=/etc/default/sbd

sbd_chosen() { [[ $(param fencing) == sbd ]]; }
# Not by the exit code, which is 0 where systemd doesn't run.
sbd_runs() { [[ $(systemctl is-active sbd.service 2>/dev/null) == active ]]; }
sbd_enabled() { systemctl is-enabled --quiet sbd.service 2>/dev/null; }
sbd_ended() { [[ $(systemctl is-active sbd.service) == @(inactive|failed) ]]; }

sbd_on() {
  local problem
  problem=$(watchdog_problem "$(param watchdog_device)" "$(param watchdog_seconds)")
  [[ -z $problem ]] || fail "$problem"
  # Debian enables it, with its own timeout.
  if STEP_SERVICE=sbd packages_installed sbd && ! checking && ! sbd_runs; then
    systemctl disable --quiet sbd.service sbd_remote.service
  fi
  if sbd_runs && sbd_enabled && cmp -s "$SBD_PLANNED" "$SBD_IN_USE"; then return 0; fi
  if systemctl is-active --quiet pacemaker.service; then
    change "restarted the cluster with SBD" with_restart_lock restart_cluster enable_sbd
  else
    change "enabled SBD" while_stopped enable_sbd
  fi
}

sbd_off() {
  sbd_runs || sbd_enabled || return 0
  change "restarted the cluster without SBD" with_restart_lock restart_cluster disable_sbd
}

enable_sbd() {
  install -m 644 "$SBD_PLANNED" "$SBD_IN_USE.new"
  mv "$SBD_IN_USE.new" "$SBD_IN_USE"
  systemctl enable --quiet sbd.service
}

disable_sbd() { systemctl disable --quiet sbd.service; }

# while_stopped COMMAND: Pacemaker first moves the VIPs away and stops Galera here.
while_stopped() {
  systemctl stop pacemaker.service
  systemctl stop corosync.service
  wait_for 60 "SBD to stop with Corosync" sbd_ended
  "$1"
}

# restart_cluster COMMAND: on this host, which the others can do without.
restart_cluster() {
  local trusted
  wait_for 120 "all controllers and their databases online before Pacemaker restarts on $STEP_HOST" cluster_complete
  trusted=$(sbd_trusted_after)
  if sbd_chosen && ((trusted > 0 && trusted < $(param reset_seconds))); then
    # The others have to wait longer before this watchdog may.
    crm_attribute --type crm_config --name stonith-watchdog-timeout --update "$(param reset_seconds)s"
  fi
  write_state cluster-restart <<<"$LOCK"
  while_stopped "$1"
  start_cluster
}

start_cluster() {
  start_units corosync.service pacemaker.service
  wait_for "$START_SECONDS" "$STEP_HOST back in the cluster, with its database" cluster_complete
  release_lock cluster restart "$(<"$STEP_STATE/cluster-restart")"
  rm "$STEP_STATE/cluster-restart"
}

# An interrupted run may have left Pacemaker stopped here, and the other controllers waiting for its lock.
finish_restart() {
  [[ ! -e $STEP_STATE/cluster-restart ]] || change "finished the restart of the cluster" start_cluster
}

cluster_complete() {
  local state missing
  state=$(crm_mon --one-shot --inactive --output-as=xml 2>/dev/null) || {
    echo "Pacemaker does not answer"
    return 1
  }
  missing=$(sed -nE '/ online="false"| (unclean|pending|shutdown)="true"/s/.*<node name="([^"]*)".*/\1/p' <<<"$state")
  [[ -z $missing && $state == *'with_quorum="true"'* ]] || {
    echo "no quorum, or not online: ${missing//$'\n'/, }"
    return 1
  }
  awk '/<resource id="galera"/ && (!/ role="Promoted"/ || / failed="true"| pending=/) { exit 1 }' <<<"$state" || {
    echo "Galera does not run on every controller"
    return 1
  }
}
