# shellcheck shell=bash
# ceph, backup: keys, settings and maps. The maps are for a person: a restore takes newer ones from the OSDs.

ceph() { timeout 60 ceph --id backup "$@" </dev/null; }

save() {
  ceph auth export >"$1/keyring"
  ceph config-key dump >"$1/config-keys.json"
  ceph osd getcrushmap >"$1/crushmap"
  ceph osd dump --format json >"$1/osds.json"
  ceph mon dump --format json >"$1/monitors.json"
  ceph fs dump --format json >"$1/file-systems.json"
}

check_saved() {
  ceph-authtool --name client.admin --print-key "$1/keyring" >/dev/null
  jq empty "$1"/*.json
  [[ -s $1/crushmap ]]
}
