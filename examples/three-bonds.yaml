# yaml-language-server: $schema=../config.schema.json
#
# Three bonds: two physical networks, a VLAN for the public APIs, and one for the replication of Ceph.
config:
  openstack-ha:backend: inventory
  # Who reaches SSH and the internal APIs.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, vlan: 110}
    api: {cidr: 192.0.2.0/24, vlan: 115, gateway: 192.0.2.1}
    tunnel: {cidr: 10.20.1.0/24, vlan: 120, mtu: 9000}
    storage: {cidr: 10.20.2.0/24, vlan: 130, mtu: 9000}
    replication: {cidr: 10.20.3.0/24, vlan: 131, mtu: 9000}
  openstack-ha:vips: {internal: 10.20.0.10, public: 192.0.2.10}
  openstack-ha:inventory:
    nics:
      management: {name: bond0.110}
      api: {name: bond0.115}
      tunnel: {name: bond1.120}
      storage: {name: bond2.130}
      replication: {name: bond2.131}
  openstack-ha:physicalNetworks:
    - {name: campus, interface: bond0}
    - {name: research, interface: bond1, mtu: 9000}
  openstack-ha:providerNetworks:
    - name: external
      physicalNetwork: campus
      vlan: 140
      external: true
      subnets:
        - {cidr: 203.0.113.0/24, gateway: 203.0.113.1, pool: {start: 203.0.113.100, end: 203.0.113.250}}
    - {name: instruments, physicalNetwork: research, vlan: 300, shared: true, subnets: [{cidr: 10.30.0.0/22}]}
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: ctl1
      id: 11
      roles: [controller, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
      bmc: {address: 10.20.9.11}
      disks: [/dev/disk/by-id/nvme-eui.0000000000110001]
    - name: ctl2
      id: 12
      roles: [controller, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPwnVzgiWyL9NHQUOxx1pfwjoEmx2pYmqVN0yDHzcXkU}
      bmc: {address: 10.20.9.12}
      disks: [/dev/disk/by-id/nvme-eui.0000000000120001]
    - name: ctl3
      id: 13
      roles: [controller, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH7/UaBic0Wa+H4mLYirqoIdE2eadgK1B+S/UUT2sxj4}
      bmc: {address: 10.20.9.13}
      disks: [/dev/disk/by-id/nvme-eui.0000000000130001]
    - name: sto1
      id: 41
      roles: [storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHaoEZrGH3mBjQJGMj1pzPYQBPLTz9bMy84SDEIkDm7L}
      bmc: {address: 10.20.9.41}
      disks: [/dev/disk/by-id/nvme-eui.0000000000410001]
    - name: cmp1
      id: 21
      roles: [compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDy3qibQA9HG7O+QNIJPjiseqqXqp745HPNmCYuqZZYH}
      bmc: {address: 10.20.9.21}
    - name: cmp2
      id: 22
      roles: [compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH/QBCv3Y9VxInYHgM7qnz3gqxpj6O3aOlFQslqDE3Tu}
      bmc: {address: 10.20.9.22}
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}
