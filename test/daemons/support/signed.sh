# shellcheck shell=bash
# A Ceph in memory, and its gateway at the port that HAProxy uses. The user ann has the S3 key ann/secret.
set -euo pipefail

mkdir -p /tmp/ceph/{mon,osd} /run/ceph /run/haproxy
cat >/etc/ceph/ceph.conf <<END
[global]
fsid = $(cat /proc/sys/kernel/random/uuid)
mon_host = 127.0.0.1
auth_client_required = none
auth_cluster_required = none
auth_service_required = none
mon_data = /tmp/ceph/mon
# Without keys, the gateway has nothing to encrypt with.
ms_mon_client_mode = crc
mon_data_avail_crit = 0
osd_crush_chooseleaf_type = 0
osd_data = /tmp/ceph/osd
osd_objectstore = memstore
osd_op_queue = wpq
osd_pool_default_pg_autoscale_mode = off
osd_pool_default_pg_num = 1
osd_pool_default_size = 1
rgw_frontends = beast endpoint=127.0.0.1:8080
END
ceph-mon --id a --mkfs
ceph-mon --id a
ceph osd create
ceph-osd --id 0 --mkfs
ceph-osd --id 0
radosgw-admin user create --uid ann --display-name Ann --access-key ann --secret secret >/dev/null
radosgw-admin user modify --uid ann --temp-url-key secret >/dev/null
setsid radosgw -d </dev/null &
curl --silent --fail --max-time 5 --retry-max-time 60 --retry 100 --retry-all-errors --retry-delay 1 http://127.0.0.1:8080/swift/healthcheck
haproxy -q -D -f /etc/haproxy/haproxy.cfg
