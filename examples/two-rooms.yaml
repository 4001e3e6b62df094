# yaml-language-server: $schema=../config.schema.json
#
# Two rooms with two servers each, and a small witness in a third place. The cloud survives the loss of either room (docs/two-rooms.md).
config:
  openstack-ha:backend: inventory
  # Each VLAN reaches both rooms. These two also reach the witness. Tunnels use the management network.
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, vlan: 110, gateway: 10.20.0.1}
    storage: {cidr: 10.20.2.0/24, vlan: 130}
  # Free addresses, which move to a healthy host: one for the cloud's own services, one for users.
  openstack-ha:vips: {internal: 10.20.0.9, public: 10.20.0.10}
  # Who reaches SSH and the internal APIs. Include the machine that runs Pulumi.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:inventory:
    # Another account than root needs `sudo` without a password.
    ssh: {user: deploy}
    # Its password is the secret pacemaker-bmc.
    bmc: {user: fence}
    nics:
      management: {name: bond0.110, bond: [eno1, eno2]}
      storage: {name: bond0.130}
  # Open vSwitch gets the bond's other VLANs.
  openstack-ha:physicalNetworks:
    - {name: trunk, interface: bond0}
  openstack-ha:providerNetworks:
    - name: external
      physicalNetwork: trunk
      vlan: 140
      external: true
      subnets:
        - {cidr: 203.0.113.0/24, gateway: 203.0.113.1, pool: {start: 203.0.113.100, end: 203.0.113.250}}
  # Name servers that servers (VMs) get by DHCP.
  openstack-ha:neutron: {nameservers: [203.0.113.2]}
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A new cloud needs a place for backups (docs/backup.md) and a receiver of alerts (docs/monitoring.md), or the word none for each.
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}
  openstack-ha:time: {enabled: true}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: east1
      id: 11
      roles: [controller, compute, network, storage]
      failureDomain: east
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMcLmQO2QLazNAr6gew629Yq1dHsz5g+58smpdj+Kr+}
      bmc: {address: 10.20.9.11}
      disks: [/dev/disk/by-id/nvme-eui.0000000000110001]
    - name: east2
      id: 12
      roles: [controller, compute, network, storage]
      failureDomain: east
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJMzXB31XwItM4c+WpYb4IHnNLf1dK680eiR28YyZd4+}
      bmc: {address: 10.20.9.12}
      disks: [/dev/disk/by-id/nvme-eui.0000000000120001]
    - name: west1
      id: 21
      roles: [controller, compute, network, storage]
      failureDomain: west
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINs8gX30YETnlVlOP/ELVT5UdAAGuzTQqlC0vDSKMzei}
      bmc: {address: 10.20.9.21}
      disks: [/dev/disk/by-id/nvme-eui.0000000000210001]
    - name: west2
      id: 22
      roles: [controller, compute, network, storage]
      failureDomain: west
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJwvTD7QwBqqPuLxmAvbMQdMp+HZFZn/2nP81OyGS12l}
      bmc: {address: 10.20.9.22}
      disks: [/dev/disk/by-id/nvme-eui.0000000000220001]
    # It only votes, so it needs no BMC, and no disk for Ceph.
    - name: witness
      id: 31
      roles: [witness]
      failureDomain: office
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILocVmpLrSiMIqC3URRYySylgizUFjLlGAbp6nXtEtE9}
      nics: {management: {name: eth0}, storage: {name: eth1}}
