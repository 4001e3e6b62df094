# What `init` writes for virtual machines.
config:
  openstack-ha:backend: libvirt
  openstack-ha:networks:
    management: {cidr: 10.85.0.0/24}
    tunnel: {cidr: 10.85.1.0/24}
    storage: {cidr: 10.85.2.0/24}
    # Hosts fetch their packages through the hypervisor.
    external: {cidr: 10.85.3.0/24, gateway: 10.85.3.1}
  openstack-ha:vips: {internal: 10.85.0.10, public: 10.85.3.10}
  # All are on one hypervisor, so they have one failure domain.
  openstack-ha:hosts:
    - {name: ctl1, roles: [controller, compute, network, storage], id: 11, failureDomain: here}
    - {name: ctl2, roles: [controller, compute, network, storage], id: 12, failureDomain: here}
    - {name: ctl3, roles: [controller, compute, network, storage], id: 13, failureDomain: here}
  openstack-ha:libvirt:
    # Add fence: {hostKey: …} with the content of /etc/ssh/ssh_host_ed25519_key.pub (docs/libvirt.md).
    hypervisors:
      - {name: local, uri: "qemu:///system"}
    # That of libvirt, which asks the machine's.
    nameservers: [10.85.3.1]
  # A new cloud needs a place for backups (docs/backup.md) and a receiver of alerts (docs/monitoring.md), or the word none for each.
  openstack-ha:time: {enabled: true}
