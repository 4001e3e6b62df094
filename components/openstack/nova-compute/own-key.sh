# shellcheck shell=bash
# nova-compute, start, before start.sh: libvirt has the key of Nova's own user in Ceph.

own_uuid=$(param nova_secret)
own_key_known() { [[ $(virsh --quiet secret-get-value "$own_uuid" 2>/dev/null) == "$(secret ceph-nova)" ]]; }
set_own_key() {
  virsh --quiet secret-define /dev/stdin <<<"<secret ephemeral='no' private='no'><uuid>$own_uuid</uuid><usage type='ceph'><name>client.nova</name></usage></secret>"
  virsh --quiet secret-set-value "$own_uuid" --file "$(secret_file ceph-nova)"
}
units_up libvirtd.socket
own_key_known || change "libvirt's key to Ceph for Nova" set_own_key
