# shellcheck shell=bash
# ovn, bootstrap: this host's copies of OVN's two databases. One host creates their clusters, and all others join them. Pacemaker's
# configuration has its name until the clusters exist, and then nobody creates them again.

SCHEMAS=/usr/share/ovn
NOTE=openstack-ha-ovn-founder
# No host can have this name.
NOBODY='they exist'
declare -A NAME=([nb]=OVN_Northbound [sb]=OVN_Southbound)
mapfile -t others < <(param others)
mapfile -t tls < <(param tls)
protocol=$(param protocol)

file() { printf '/var/lib/ovn/ovn%s_db.db\n' "$1"; }
note() { crm_attribute --type crm_config --name "$NOTE" "$@"; }
missing() { [[ ! -e $(file nb) || ! -e $(file sb) ]]; }

create() {
  local db=$1 new content=$STEP_STATE/restore/ovn/$1.db
  [[ -e $content ]] || content=$SCHEMAS/ovn-$db.ovsschema
  new=$(file "$db").new
  rm -f "$new"
  ovsdb-tool --election-timer="$(param election_ms)" create-cluster "$new" "$content" "$protocol:$(param address):$(param "raft_$db")"
  mv "$new" "$(file "$db")"
}

join() {
  local db=$1 new other remotes=()
  new=$(file "$db").new
  rm -f "$new"
  for other in "${others[@]}"; do remotes+=("$protocol:$other:$(param "raft_$db")"); done
  ovsdb-tool join-cluster "$new" "${NAME[$db]}" "$protocol:$(param address):$(param "raft_$db")" "${remotes[@]}"
  mv "$new" "$(file "$db")"
}

# Older clouds still have the founder's name.
others_have() {
  local other
  for other in "${others[@]}"; do
    # One that still waits to join has no schema.
    ! timeout 5 ovsdb-client "${tls[@]}" get-schema-version "$protocol:$other:$(param client_port)" OVN_Northbound >/dev/null 2>&1 || return 0
  done
  return 1
}

make_databases() {
  local db how=join founder
  install -d -m 755 /var/lib/ovn
  # The witness comes after the controllers.
  founder=$NOBODY
  outside_cluster || founder=$(note --query --quiet --default "$STEP_HOST") ||
    fail "expected Pacemaker to name the host that created OVN's databases, got an error from crm_attribute. Fix: see the log"
  if [[ $founder == "$STEP_HOST" ]]; then
    note --update "$STEP_HOST"
    others_have || how=create
  fi
  for db in nb sb; do
    [[ -e $(file "$db") ]] || "$how" "$db" || fail "expected OVN's database $db on $STEP_HOST, got an error from ovsdb-tool ($how). Fix: see the log"
  done
  [[ $founder != "$STEP_HOST" ]] || note --update "$NOBODY"
}

if missing; then change "databases nb, sb" with_cluster_lock ovn make_databases; fi
