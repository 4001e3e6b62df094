#!/usr/bin/env bash
# ceph.sh KEY MON MGR OSD: in an image, a Ceph with one OSD in memory, the cloud's pools, and the user cinder with this key and these rights.
set -euo pipefail
mkdir -p /tmp/ceph/{osd,mgr}
fsid=$(cat /proc/sys/kernel/random/uuid) address='[v2:127.0.0.1:3300]'
cat >/etc/ceph/ceph.conf <<END
[global]
fsid = $fsid
mon_host = $address
public_addr = 127.0.0.1
auth_allow_insecure_global_id_reclaim = false
run_dir = /tmp/ceph
log_file = /dev/null
mon_cluster_log_to_file = false
mon_data = /tmp/ceph/mon
mon_data_avail_crit = 0
mgr_data = /tmp/ceph/mgr
mgr_module_path = /tmp/ceph/mgr
mgr_tick_period = 1
osd_data = /tmp/ceph/osd
osd_objectstore = memstore
memstore_device_bytes = ${OSD_BYTES:-4294967296}
osd_pool_default_size = 1
osd_crush_chooseleaf_type = 0
END
keys=/etc/ceph/ceph.client.admin.keyring
ceph-authtool --create-keyring $keys --gen-key --name mon. --cap mon 'allow *'
for name in client.admin mgr.a; do
  ceph-authtool $keys --gen-key --name $name --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *'
done
ceph-authtool $keys --add-key "$1" --name client.cinder --cap mon "$2" --cap mgr "$3" --cap osd "$4"
monmaptool --create --fsid "$fsid" --addv a "$address" /tmp/ceph/map
ceph-mon --mkfs -i a --monmap /tmp/ceph/map --keyring $keys
ceph-mon -i a
cp $keys /tmp/ceph/mgr/keyring
cp $keys /etc/ceph/ceph.client.cinder.keyring
ceph-mgr -i a
osd=$(cat /proc/sys/kernel/random/uuid)
ceph-authtool --create-keyring /tmp/ceph/osd/keyring --gen-key --name osd.0
jq -n --arg key "$(ceph-authtool --print-key --name osd.0 /tmp/ceph/osd/keyring)" '{cephx_secret: $key}' | ceph osd new "$osd" -i -
ceph-osd --mkfs -i 0 --osd-uuid "$osd"
ceph-osd -i 0
ceph <<END
osd set-require-min-compat-client mimic
osd pool create images 1
osd pool create vms 1
osd pool create volumes 1
END
