# shellcheck shell=bash
# What `./cloud support` reads on a host: support.sh HOURS. Each file begins with a line "$MARK NAME". It changes nothing, and reads no
# configuration file, database or console of a server.
shopt -s nullglob
export LC_ALL=C.UTF-8 SYSTEMD_COLORS=0

file() { printf '\n%s %s\n' "$MARK" "$1"; }
# show COMMAND...: if the host has it. Its errors are a part of the answer.
show() {
  command -v "$1" >/dev/null || return 0
  printf '\n$ %s\n' "$*"
  # A pipe of its own: Ceph makes its standard error non-blocking, and all later writes to a full pipe would fail.
  timeout 30 "$@" 2>&1 </dev/null | cat
}

file versions.txt
show cat /etc/os-release /proc/version /proc/cmdline /sys/class/dmi/id/{sys_vendor,product_name,bios_version}
show ls /opt/openstack
show dpkg-query --show
file hardware.txt
show lscpu
show free --mebi
show lsblk --output NAME,SIZE,TYPE,MODEL,MOUNTPOINTS
show df --human-readable
show lspci
show cat /proc/mdstat
file network.txt
show ip -details -statistics address
show ip route show table all
show ip rule
show cat /dev/null /proc/net/bonding/*
show ovs-vsctl --timeout 10 show
file state.txt
show uptime
show systemctl --failed
show chronyc tracking
show crm_mon --one-shot --inactive --fence-history=3
[[ ! -e /etc/ceph/ceph.client.admin.keyring ]] || show ceph --connect-timeout 10 status
file journal.txt
journalctl --no-pager --output short-iso-precise --since "-$1h" --lines 50000
for log in /var/log/{openstack-ha,apache2,barbican,ceph,cinder,designate,glance,heat,keystone,manila,mysql,neutron,nova,octavia,openvswitch,ovn,pacemaker,placement,rabbitmq}/*.log; do
  # Ceph's audit log has the arguments of commands.
  [[ -s $log && $log != *audit* ]] || continue
  file "${log#/var/}"
  tail --bytes 1M "$log" | tail --lines 2000
done
