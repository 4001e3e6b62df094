# shellcheck shell=bash disable=SC2154
# nova-compute, start: libvirt has its keys to Ceph, and nova-compute runs with its newest configuration.

mapfile -t files < <(param files)
mapfile -t units < <(param units)
ready() { verify; }

libvirt=()
for unit in "${units[@]}"; do [[ $unit == @(libvirt-guests.service|nova-compute.service|virtlogd.socket) ]] || libvirt+=("$unit"); done
mapfile -t libvirt_files < <(param files | grep '^/etc/libvirt/')
units_running "${libvirt[*]}" "${libvirt_files[@]}"
# Never restarted: a stop of the first shuts down every server on this host, and of the second ends their console logs.
units_up 'libvirt-guests.service virtlogd.socket'

key_known() { [[ $(virsh --quiet secret-get-value "$uuid" 2>/dev/null) == "$(secret "$key")" ]]; }
set_key() {
  printf '<secret ephemeral="no" private="no"><uuid>%s</uuid><usage type="ceph"><name>client.%s</name></usage></secret>\n' "$uuid" "${key#ceph-}" >"$STEP_DIR/secret.xml"
  virsh --quiet secret-define "$STEP_DIR/secret.xml"
  # By a file: an argument would show in the process list.
  virsh --quiet secret-set-value "$uuid" --file "$(secret_file "$key")"
}
mapfile -t keys < <(param keys)
for each in "${keys[@]}"; do
  read -r key uuid <<<"$each"
  key_known || change "libvirt's key $key" set_key
done

# Nova knows a reinstalled host by its former identity, and nova-compute does not start with another one.
identity=/var/lib/nova/compute_id
restore_identity() { write_as nova "$identity" <<<"$1"; }
checking || wait_for "$START_SECONDS" "a token for Nova" nova_api
if [[ ! -e $identity ]] && nova_api >/dev/null; then
  read -r _ former < <(hypervisor) || true
  [[ -z $former ]] || change "former identity" restore_identity "$former"
fi

units_running nova-compute.service "${files[@]}"

# Only if draining disabled it. An operator's own reason stays.
ask_for_service() {
  api "$compute/os-services/$1" --max-time 60 --request PUT --header 'Content-Type: application/json' \
    --data '{"status": "enabled", "forced_down": false}' --output /dev/null
}
# Nova refuses until nova-compute has removed what is left of servers that went elsewhere.
enable_service() { wait_for 120 "nova-compute enabled in Nova" ask_for_service "$1"; }
known=
! nova_api >/dev/null || known=$(record) || true
if [[ -n $known && $(jq -r .disabled_reason <<<"$known") == "$(param reason)" ]]; then
  change "enabled in Nova" enable_service "$(jq -r .id <<<"$known")"
fi
verified "$START_SECONDS"
