# yaml-language-server: $schema=../config.schema.json
#
# Mixed roles on one bond, with two external VLANs, NVMe and SATA as volume types, and a host with GPUs.
config:
  openstack-ha:backend: inventory
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, vlan: 110, gateway: 10.20.0.1}
    tunnel: {cidr: 10.20.1.0/24, vlan: 120, mtu: 9000}
    storage: {cidr: 10.20.2.0/24, vlan: 130, mtu: 9000}
  openstack-ha:vips: {internal: 10.20.0.9, public: 10.20.0.10}
  # Who reaches SSH and the internal APIs. Include the machine that runs Pulumi.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:inventory:
    nics: {management: {name: bond0.110}, tunnel: {name: bond0.120}, storage: {name: bond0.130}}
  openstack-ha:physicalNetworks:
    - {name: trunk, interface: bond0}
  openstack-ha:providerNetworks:
    - name: external
      physicalNetwork: trunk
      vlan: 140
      external: true
      subnets:
        - {cidr: 203.0.113.0/24, gateway: 203.0.113.1, pool: {start: 203.0.113.100, end: 203.0.113.250}}
        - {cidr: "2001:db8:140::/64", gateway: "2001:db8:140::1"}
    - name: partners
      physicalNetwork: trunk
      vlan: 141
      external: true
      subnets:
        - {cidr: 198.51.100.0/24, gateway: 198.51.100.1, pool: {start: 198.51.100.100, end: 198.51.100.250}}
  openstack-ha:neutron: {distributedFloatingIps: true, ipv6Pool: "2001:db8:1000::/48"}
  openstack-ha:ceph:
    deviceClass: nvme
    tiers: [{name: sata, deviceClass: ssd}]
  # Give it a flavor with group: gpu (docs/groups.md).
  openstack-ha:computeGroups:
    - {name: gpu, exclusive: true, pciDevices: [{alias: l4, id: "10de:27b8", type: pf}]}
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: node1
      id: 11
      roles: [controller, compute, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMoS8xuMv18p4mjqZMIKN/PVC1OdiR2ww+vHwPZrH7mK}
      bmc: {address: 10.20.9.11}
      osds:
        - {disk: /dev/disk/by-id/nvme-eui.0000000000110001, class: nvme}
        - {disk: /dev/disk/by-id/wwn-0x0000000000110002, class: ssd}
    - name: node2
      id: 12
      roles: [controller, compute, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBWxinJDJXaVcE9mo7HdyTERlPx9LhiW9EDMUXx3erfs}
      bmc: {address: 10.20.9.12}
      osds:
        - {disk: /dev/disk/by-id/nvme-eui.0000000000120001, class: nvme}
        - {disk: /dev/disk/by-id/wwn-0x0000000000120002, class: ssd}
    - name: node3
      id: 13
      roles: [controller, compute, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDtbscbnt22rqK/YlRbiQUCmf8a+K6BxzDuX0bLgjCON}
      bmc: {address: 10.20.9.13}
      osds:
        - {disk: /dev/disk/by-id/nvme-eui.0000000000130001, class: nvme}
        - {disk: /dev/disk/by-id/wwn-0x0000000000130002, class: ssd}
    - name: gpu1
      id: 21
      roles: [compute, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIK7ncmIxvtHFe7/MZBaDQ5r1YHXKa7lJd/EwwWiYZXFM}
      bmc: {address: 10.20.9.21}
      groups: [gpu]
      osds:
        - {disk: /dev/disk/by-id/nvme-eui.0000000000210001, class: nvme}
        - {disk: /dev/disk/by-id/wwn-0x0000000000210002, class: ssd}
    - name: sto1
      id: 41
      roles: [storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHaoEZrGH3mBjQJGMj1pzPYQBPLTz9bMy84SDEIkDm7L}
      bmc: {address: 10.20.9.41}
      osds:
        - {disk: /dev/disk/by-id/nvme-eui.0000000000410001, class: nvme}
        - {disk: /dev/disk/by-id/wwn-0x0000000000410002, class: ssd}
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}
