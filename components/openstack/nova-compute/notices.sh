# shellcheck shell=bash
# nova-compute, notices: servers that have run since before consoles had TLS.

grep -q '^vnc_tls = 1' /etc/libvirt/qemu.conf || exit 0
for server in $(pgrep -a qemu | sed -n '/tls-creds=vnc/d; s/.* -uuid \([^ ]*\) .* -vnc .*/\1/p'); do
  attention console "the console of server $server has no TLS. Fix: openstack server migrate --live-migration $server, or a hard reboot"
done
