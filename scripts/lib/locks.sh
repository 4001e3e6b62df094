# shellcheck shell=bash
# Locks that all hosts share: an entry in Pacemaker's configuration, which creates it once, whichever hosts ask at the same time; or
# a lock of RADOS, for Ceph's hosts, which need not be controllers. The lock names its holder and when it expires, so that a holder
# that lost power does not block the others for long. Fencing releases its locks at once.

# Longer than anything done under a lock: a bootstrap has 600 s.
LOCK_SECONDS=$((630 * ${TIME_FACTOR:-1}))

# with_restart_lock COMMAND...: only one controller restarts something at a time. Ceph's scripts define it for their hosts.
with_restart_lock() { with_cluster_lock restart "$@"; }

# A retired controller keeps Pacemaker's programs. It gets the file again with the role.
outside_cluster() { ! command -v cibadmin >/dev/null || [[ -e ${STEP_STATE:-}/left-cluster && ! -e /etc/corosync/corosync.conf ]]; }

# with_cluster_lock NAME COMMAND...: run it while no other controller runs anything under the same name. A check changes nothing and
# needs no lock; a host outside the cluster shares nothing that a restart could take from the others.
with_cluster_lock() {
  if checking || outside_cluster; then
    shift
    "$@"
    return
  fi
  cibadmin --query >/dev/null 2>&1 ||
    fail "cannot take the cluster lock $1: Pacemaker is not running on $STEP_HOST. Fix: start pacemaker there, then run \`./cloud up\` again"
  with_lock cluster "$@"
}

# with_ceph_lock NAME COMMAND...: the same among Ceph's hosts. The lock is on an object of the oldest pool. Without a pool there is no
# data that a restart could make unavailable.
with_ceph_lock() {
  local pool
  wait_for 60 "Ceph's monitors to answer for the lock $1" ceph_pools
  pool=$(oldest_pool)
  if [[ -z $pool ]]; then
    shift
    "$@"
    return
  fi
  with_lock "ceph:$pool" "$@"
}

# with_lock KEEPER NAME COMMAND...: the keeper is `cluster` or `ceph:POOL`.
with_lock() {
  local keeper=$1 name=$2 status=0
  shift 2
  take_lock "$keeper" "$name"
  # In a subshell, so that the lock is released however the command ends, also by `fail`, and LOCK stays what it is.
  set +e
  (
    set -e
    "$@"
  )
  status=$?
  set -e
  release_lock "$keeper" "$name" "$LOCK"
  ((status == 0)) || exit "$status"
}

# take_lock KEEPER NAME: sets LOCK to the lock's value.
take_lock() {
  local keeper=$1 name=$2 id value now last='' started=$SECONDS end me="$STEP_SERVICE on $STEP_HOST"
  id=$(lock_id "$name")
  end=$((started + LOCK_SECONDS + 30))
  while ((SECONDS < end)); do
    now=$(date +%s)
    value=$(lock_value "$keeper" "$id") || true
    LOCK="$me $((now + LOCK_SECONDS))"
    if [[ -z $value ]] && lock_create "$keeper" "$id" "$LOCK" >/dev/null 2>&1; then
      : >"$STEP_DIR/error"
      return 0
    fi
    # Left by an earlier run of this step (the runner allows one at a time), or by a holder that died.
    if [[ ${value% *} == "$me" ]] || { [[ -n $value ]] && ((now > ${value##* })); }; then
      release_lock "$keeper" "$name" "$value"
      continue
    fi
    # While the holders change, this host's turn will come.
    if [[ $value != "$last" ]]; then
      last=$value
      end=$((SECONDS + LOCK_SECONDS + 30))
    fi
    # The runner reports this if the step's time ends first.
    lock_problem "$keeper" "$name" "${value% *}" >"$STEP_DIR/error"
    # Each try costs a process.
    if ((SECONDS - started < 5)); then sleep 0.3; else sleep $((2 * ${TIME_FACTOR:-1})); fi
  done
  fail "$(lock_problem "$keeper" "$name" "${value% *}")"
}

# release_lock KEEPER NAME VALUE: not if it has expired, and is another host's by now.
release_lock() { lock_delete "$1" "$(lock_id "$2")" "$3" >/dev/null 2>&1 || true; }

# release_locks_of HOST KEEPER NAME...: it is fenced. Its steps begin again with the next `up`.
release_locks_of() {
  local name value
  for name in "${@:3}"; do
    value=$(lock_value "$2" "$(lock_id "$name")") || continue
    [[ ${value% *} != *" on $1" ]] || release_lock "$2" "$name" "$value"
  done
}

cluster_locks() { cibadmin --query --scope crm_config | sed -n "s/.*<cluster_property_set id=\"$(lock_id '')\([^\"]*\)\".*/\1/p"; }

lock_problem() {
  local where="the ${1%%:*} lock $2"
  if [[ -n $3 ]]; then
    echo "cannot take $where: $3 holds it. Fix: wait for the step there to end"
  else
    echo "cannot take $where: it is free, and yet cannot be created. Fix: repair the ${1%%:*}, then run \`./cloud up\` again"
  fi
}

lock_id() { printf 'openstack-ha-lock-%s' "${1//[^a-zA-Z0-9-]/-}"; }

# lock_value KEEPER ID: `SERVICE on HOST EXPIRY`; nothing if the lock is free.
lock_value() {
  case $1 in
    cluster) cibadmin --query --xpath "//nvpair[@id='$2-holder']" 2>/dev/null | sed -n 's/.*value="\([^"]*\)".*/\1/p' ;;
    ceph:*) ceph_lockers "$1" "$2" .cookie ;;
  esac
}

# lock_create KEEPER ID VALUE: fails if another host was faster.
lock_create() {
  case $1 in
    cluster)
      cibadmin --create --scope crm_config --xml-text \
        "<cluster_property_set id=\"$2\"><nvpair id=\"$2-holder\" name=\"$2\" value=\"$3\"/></cluster_property_set>"
      ;;
    ceph:*) ceph_lock "$1" get "$2" "$2" --lock-cookie "$3" --lock-duration "$LOCK_SECONDS" ;;
  esac
}

lock_delete() {
  case $1 in
    cluster) cibadmin --delete --xpath "//cluster_property_set[@id='$2'][nvpair[@value='$3']]" ;;
    ceph:*) ceph_lock "$1" break "$2" "$2" "$(ceph_lockers "$1" "$2" "select(.cookie == \"$3\").name")" --lock-cookie "$3" ;;
  esac
}

ceph_pools() { timeout 20 ceph osd pool ls detail --format json </dev/null; }
oldest_pool() { ceph_pools | jq -r '(min_by(.pool_id) // empty).pool_name'; }
ceph_lock() { timeout 20 rados --pool "${1#ceph:}" lock "${@:2}" </dev/null; }
ceph_lockers() { ceph_lock "$1" info "$2" "$2" 2>/dev/null | jq -r ".lockers[]? | $3"; }
