# yaml-language-server: $schema=./config.schema.json
#
# An identity service on three virtual machines of this machine's own libvirt, emulated, so that it needs no KVM: see
# docs/libvirt.md for what the machine has to have. `tools/test libvirt` makes the first of these hosts only.
config:
  openstack-ha:backend: libvirt
  openstack-ha:networks:
    management: {cidr: 10.85.0.0/24}
    tunnel: {cidr: 10.85.1.0/24}
    storage: {cidr: 10.85.2.0/24}
    # The hypervisor is the way out: hosts fetch their packages through it.
    external: {cidr: 10.85.3.0/24, gateway: 10.85.3.1}
  openstack-ha:vips: {internal: 10.85.0.10, public: 10.85.3.10}
  # All share the fate of one hypervisor, so there is nothing to spread over.
  openstack-ha:hosts:
    - {name: ctl1, roles: [controller], id: 11, failureDomain: here}
    - {name: ctl2, roles: [controller], id: 12, failureDomain: here}
    - {name: ctl3, roles: [controller], id: 13, failureDomain: here}
  openstack-ha:libvirt:
    hypervisors:
      # Its own address on the management network is where the hosts reach it to fence each other.
      - {name: local, uri: "qemu:///system", kvm: false}
    sizes:
      controller: {vcpus: 2, memoryMiB: 2048, diskGiB: 8}
    # libvirt's own, which asks the machine's.
    nameservers: [10.85.3.1]
  # Emulated hosts are slow, and can stall for a second.
  openstack-ha:timeFactor: 20
  openstack-ha:corosync: {token: 5000}
  openstack-ha:haproxy: {maxconn: 4000}
  # A trial, without TLS, backups and alerts.
  openstack-ha:safeDefaults: false
