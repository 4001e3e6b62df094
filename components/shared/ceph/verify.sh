# shellcheck shell=bash
# ceph, verify: this host's monitor is in quorum, its OSDs are up, every object has its copies, and Ceph reports no other problem.

copies_complete() {
  local state=${1:-$(ceph status --format json 2>/dev/null)} left
  left=$(jq '[.pgmap.pgs_by_state[]? | select(.state_name | (startswith("active") | not) or test("degraded|undersized|recover|inconsistent")) | .count] | add // 0' <<<"${state:-null}") || left=unknown
  [[ $left == 0 ]] || {
    echo "Ceph: $left placement groups lack copies, are inconsistent or not active"
    return 1
  }
}

# problems STATUS: Ceph's warnings, such as nearly full OSDs or clocks that differ, but not of the past: old crashes and slow requests.
problems() {
  jq -r '.health.checks | to_entries[] | select(.value.muted or (.key | IN("BLUESTORE_SLOW_OP_ALERT", "RECENT_CRASH", "SLOW_OPS")) | not)
    | .value.summary.message' <<<"$1" | paste -sd ';'
}

verify() {
  local state up warning
  state=$(ceph status --format json 2>/dev/null) || {
    echo "Ceph's monitors do not answer on $STEP_HOST"
    return 1
  }
  if [[ $(param monitor) == true ]]; then
    jq -e --arg host "$STEP_HOST" '.quorum_names | index($host)' <<<"$state" >/dev/null || {
      echo "Ceph: the monitor of $STEP_HOST is not in quorum ($(jq -r '.quorum_names | join(", ")' <<<"$state"))"
      return 1
    }
  fi
  [[ $(param state) != witness ]] || {
    echo "monitor in quorum"
    return
  }
  # If the cluster has exactly the planned OSDs and all are up, so are this host's. Each call of ceph starts Python.
  if [[ $(param state) != drained && $(jq -r '.osdmap | "\(.num_osds) \(.num_up_osds)"' <<<"$state") == "$(param disks) $(param disks)" ]]; then
    up=up
  else
    up=$(ceph osd tree --format json 2>/dev/null | jq -r --arg host "$STEP_HOST" '
    (.nodes[] | select(.type == "host" and .name == $host) | .children) as $own
    | [.nodes[] | select(.id as $id | $own | index($id)) | .status] | unique | join(",")') || up=unknown
  fi
  if [[ $(param state) == drained ]]; then
    [[ -z $up ]] || {
      echo "Ceph: $STEP_HOST is drained, but has OSDs that are $up"
      return 1
    }
    echo drained
    return
  fi
  [[ $up == up ]] || {
    echo "Ceph: the OSDs of $STEP_HOST are ${up:-not in the cluster}"
    return 1
  }
  [[ $(jq .mgrmap.available <<<"$state") == true ]] || {
    echo "Ceph: no manager is active"
    return 1
  }
  copies_complete "$state" || return 1
  # Waiting in a step would not help.
  warning=
  ! checking || warning=$(problems "$state")
  [[ -z $warning ]] || {
    jq -e '.health.checks.OSD_FULL | not' <<<"$state" >/dev/null ||
      warning+=". All writes wait. Fix: see \"Ceph is full\" in docs/storage.md"
    echo "Ceph: $warning"
    return 1
  }
  jq -r --arg disks "$(param disks)" '"\(.osdmap.num_up_osds) of \($disks) OSDs, \(.quorum | length) monitors"' <<<"$state"
}
