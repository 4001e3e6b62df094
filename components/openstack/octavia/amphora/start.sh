# shellcheck shell=bash
# amphora, start: the cloud has the amphorae's network and flavors, and this controller knows their ids and its own port.

found=$STEP_DIR/prepared.json
mapfile -t arguments < <(param flavor && param controllers)

prepare() {
  local line
  as octavia "$(param programs)/prepare.py" "$STEP_MODE" "$STEP_HOST" "${arguments[@]}" >"$found.new" || return
  mv "$found.new" "$found"
  while read -r line; do change "$line" true; done < <(jq -r '.changes[]' "$found")
}

# keep KEY FILE
keep() {
  # A check finds no ids of what is missing.
  jq --exit-status --join-output ".$1" "$found" >"$STEP_DIR/$1" || return 0
  cmp --silent "$STEP_DIR/$1" "$2" || change "$2" replace_file "$STEP_DIR/$1" "$2"
}
replace_file() { install -m 644 "$1" "$2.new" && mv "$2.new" "$2"; }

# Neutron takes the same name twice. It binds a port only when it has heard of its host.
with_cluster_lock amphora wait_for 120 "the amphorae's network" prepare
keep conf "$(param ids)"
keep port "$(param port)"
