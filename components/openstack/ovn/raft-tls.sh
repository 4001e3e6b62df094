# shellcheck shell=bash disable=SC2154
# ovn, start: the members talk by TLS. A member can't change its address, so it joins as a new one, as after the loss of its disk.

# join_by_tls DATABASE NAME PORT
join_by_tls() {
  local file=/var/lib/ovn/ovn$1_db.db unit=ovn-ovsdb-server-$1.service other remotes=()
  wait_for 120 "OVN healthy before it changes here" verify
  wait_for 120 "OVN healthy on the other hosts" healthy
  wait_for 120 "one member of $2 on each controller" one_on_each "$1" "$2"
  for other in "${members[@]}"; do [[ $other == "$own_address" ]] || remotes+=({ssl,tcp}":$other:$3"); done
  rm -f "$file.new"
  ovsdb-tool --cid="$(ovsdb-tool db-cid "$file")" join-cluster "$file.new" "$2" "ssl:$own_address:$3" "${remotes[@]}"
  systemctl stop "$unit"
  ln -f "$file" "$file.before-tls"
  mv "$file.new" "$file"
  start_units "${units[@]}" ovn-central.service
  wait_for "$START_SECONDS" "$STEP_HOST in $2 again" verify
  remove_members "$1" "$2"
  rm "$file.before-tls"
}

# A former member that an interrupted run has left counts for the majority.
one_on_each() { (($(servers "$1" "$2" | wc -l) == ${#members[@]})); }

for database in "nb OVN_Northbound" "sb OVN_Southbound"; do
  read -r short name <<<"$database"
  found=$(ovsdb-tool db-local-address "/var/lib/ovn/ovn${short}_db.db")
  [[ $found == ssl:* ]] || change "TLS for $name" with_restart_lock join_by_tls "$short" "$name" "${found##*:}"
done
