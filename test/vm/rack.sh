# shellcheck shell=bash disable=SC2154,SC2034
# The part of `site` for the suite vm-metal: three empty UEFI machines, each with a BMC (sushy-tools) and two ports in an LACP bond at a
# switch (Open vSwitch in userspace). VLAN 110 is the management network, and VLAN 140 that of the public VIP.

processes=(mirror bmc{1,2,3} switch switch-db)
venv=$CACHE/suites/sushy-tools-2.2.0
export OVS_RUNDIR=$folder/switch OVS_LOGDIR=$folder/switch

prepare() {
  local n
  scripts/install/build >&2
  scripts/install/redfish --install
  [[ -e $venv/installed ]] || {
    /usr/bin/python3 -m venv --system-site-packages "$venv"
    "$venv/bin/pip" install --quiet sushy-tools==2.2.0
    touch "$venv/installed"
  }
  mkdir -p "$folder"/{switch,project}
  [[ -e $folder/bmc.pem ]] || openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=bmc -keyout "$folder/bmc.key" -out "$folder/bmc.pem" 2>/dev/null
  "$venv/bin/python" -c 'import bcrypt; print("fence:" + bcrypt.hashpw(b"rack-password-1", bcrypt.gensalt(4)).decode())' >"$folder/bmc-users"
  mirror_for 10.86.0.0/24 ''
  # As a site installs it. A later start gets the checkout's newer code.
  n=$(npm pack --silent --pack-destination "$folder/project")
  rm -rf "$folder/project/node_modules/openstack-ha"
  (cd "$folder/project" && npm init -y >/dev/null &&
    npm install --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error "./$n" \
      "@pulumi/pulumi@$(jq -r .version "$OLDPWD/node_modules/@pulumi/pulumi/package.json")" >&2)
  # up would build it where there is no way to PyPI.
  n=$(node --require tsx/cjs -p 'const {parsedCloud, validOptions} = require("./test/fixtures/config/fixtures");
    require("./components/release/environment").prefix(parsedCloud({...validOptions(), release: "2026.1"}, "any"))')
  python3 -B scripts/release/build.py "$n" scripts/release/2026.1.txt >"$folder/environment"
}

inside() { nsenter "--net=$(namespace)" -- "$@"; }
uuid_of() { echo "5e4d1c0a-7b3f-4c8e-9a61-d2f0b7c3e40$1"; }

start_switch() {
  local n port vlan
  rm -f "$OVS_RUNDIR"/*
  ovsdb-tool create "$OVS_RUNDIR/db"
  background switch-db ovsdb-server "$OVS_RUNDIR/db" "--remote=punix:$OVS_RUNDIR/db.sock"
  wait_for 30 test -S "$OVS_RUNDIR/db.sock"
  background switch nsenter "--net=$(namespace)" nice -n -10 ovs-vswitchd --pidfile "unix:$OVS_RUNDIR/db.sock"
  ovs-vsctl --timeout 60 init -- add-br switch -- set Bridge switch datapath_type=netdev
  for vlan in 110:0 140:3; do
    ovs-vsctl add-port switch "vlan${vlan%:*}" "tag=${vlan%:*}" -- set Interface "vlan${vlan%:*}" type=internal
    inside ip address add "10.86.${vlan#*:}.1/24" dev "vlan${vlan%:*}"
    inside ip link set "vlan${vlan%:*}" up
  done
  for n in 1 2 3; do
    for port in "cable${n}a" "cable${n}b"; do
      inside ip tuntap add "$port" mode tap
      inside sysctl --quiet "net.ipv6.conf.$port.disable_ipv6=1" "net.ipv4.conf.$port.arp_ignore=8"
      inside ip link set "$port" up
    done
    ovs-vsctl add-bond switch "bond$n" "cable${n}a" "cable${n}b" lacp=active bond_mode=balance-tcp other_config:lacp-time=fast trunks=110,140
  done
}

# disk N LETTER GIB
disk() {
  truncate --size "$3G" "$folder/pool/node$1$2"
  echo "<disk type='file' device='disk'><driver name='qemu' type='raw' cache='unsafe' discard='unmap'/>
    <source file='$folder/pool/node$1$2'/><target dev='sd$2' bus='scsi'/><wwn>5000c500000000$1$2</wwn></disk>"
}

# port N LETTER: without offloads, which the switch would pass on unfinished.
port() {
  echo "<interface type='ethernet'><mac address='52:54:00:86:0$1:0$2'/><target dev='cable$1$2' managed='no'/><model type='virtio'/>
    <rom enabled='no'/><driver name='qemu'><host csum='off' gso='off' tso4='off' tso6='off' ecn='off' ufo='off'/></driver></interface>"
}

# node1 has Secure Boot, and two disks for a mirror. LACP needs ports with a speed.
define_machine() {
  local code=OVMF_CODE_4M.fd vars=OVMF_VARS_4M.fd secure=no second=''
  if (($1 == 1)); then code=OVMF_CODE_4M.secboot.fd vars=OVMF_VARS_4M.ms.fd secure=yes second=$(disk 1 b 14); fi
  virsh --quiet define /dev/stdin <<END
<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
  <name>$suite-node$1</name><uuid>$(uuid_of "$1")</uuid><memory unit='MiB'>4096</memory><vcpu>1</vcpu>
  <os><type arch='x86_64' machine='q35'>hvm</type><loader readonly='yes' secure='$secure' type='pflash'>/usr/share/OVMF/$code</loader>
    <nvram template='/usr/share/OVMF/$vars'>$folder/pool/node$1.vars</nvram></os>
  <features><acpi/><apic/><smm state='$([[ $secure == yes ]] && echo on || echo off)'/></features>
  <cpu mode='custom'><model>Nehalem</model></cpu>
  <devices>
    <controller type='scsi' model='virtio-scsi'/><controller type='usb' model='none'/><memballoon model='none'/>
    $(disk "$1" a 14) $second $(disk "$1" c 20) $(port "$1" a) $(port "$1" b)
    <serial type='file'><source path='$folder/node$1.console' append='on'/></serial>
    <rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>
  </devices>
  <qemu:commandline>
    <qemu:arg value='-global'/><qemu:arg value='virtio-net-device.speed=10000'/>
    <qemu:arg value='-global'/><qemu:arg value='virtio-net-device.duplex=full'/>
  </qemu:commandline>
</domain>
END
}

start_bmc() {
  inside ip address add "10.86.9.1$1/32" dev lo
  cat >"$folder/bmc$1.conf" <<END
SUSHY_EMULATOR_LIBVIRT_URI = "$LIBVIRT_DEFAULT_URI"
SUSHY_EMULATOR_ALLOWED_INSTANCES = ["$(uuid_of "$1")"]
SUSHY_EMULATOR_AUTH_FILE = "$folder/bmc-users"
SUSHY_EMULATOR_STATE_DIR = "$folder/bmc$1"
END
  background "bmc$1" nsenter "--net=$(namespace)" env no_proxy='*' "TMPDIR=$folder/downloads" "$venv/bin/sushy-emulator" --config "$folder/bmc$1.conf" \
    --interface "10.86.9.1$1" --port 443 --ssl-certificate "$folder/bmc.pem" --ssl-key "$folder/bmc.key"
}

connect() {
  local n
  start_switch
  mkdir -p "$folder/media"
  virsh --quiet pool-create-as default dir --target "$folder/media"
  for n in 1 2 3; do
    virsh dominfo "$suite-node$n" &>/dev/null || define_machine $n
    start_bmc $n
  done
  for n in 1 2 3; do wait_for 120 inside curl --noproxy '*' -fsko /dev/null "https://10.86.9.1$n/redfish/v1/"; done
}
