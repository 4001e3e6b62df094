# yaml-language-server: $schema=../config.schema.json
#
# Servers are directly in the VLANs of the site, with local disks. There are no gateways, no Ceph and no Cinder.
config:
  openstack-ha:backend: inventory
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, vlan: 110, gateway: 10.20.0.1}
  openstack-ha:vips: {internal: 10.20.0.9, public: 10.20.0.10}
  # Who reaches SSH and the internal APIs. Include the machine that runs Pulumi.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:inventory:
    nics: {management: {name: bond0.110}}
  openstack-ha:physicalNetworks:
    - {name: trunk, interface: bond0}
  # Give a subnet a `pool` if other machines share it.
  openstack-ha:providerNetworks:
    - {name: office, physicalNetwork: trunk, vlan: 201, shared: true, subnets: [{cidr: 10.21.201.0/24, gateway: 10.21.201.1}]}
    - {name: teaching, physicalNetwork: trunk, vlan: 202, shared: true, subnets: [{cidr: 10.21.202.0/24, gateway: 10.21.202.1}]}
    - {name: web, physicalNetwork: trunk, vlan: 203, shared: true, subnets: [{cidr: 10.21.203.0/24, gateway: 10.21.203.1}]}
  openstack-ha:ceph: {enabled: false}
  # All controllers have mounted it.
  openstack-ha:glance: {folder: /srv/images}
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: HV1
      id: 11
      roles: [controller, compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINNC67bVOqLPpuhXXIoLx0o87lsNiQWn7Wob42g1+dt8}
      bmc: {address: 10.20.9.11}
    - name: HV2
      id: 12
      roles: [controller, compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINe2e1lC/hjUaUSKV5MMotK9Hj1eLyVCr1qeWV/IwcgL}
      bmc: {address: 10.20.9.12}
    - name: HV3
      id: 13
      roles: [controller, compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFSz7dX2c+mLzlk9X/Id0N6ZFLZ1BlLhN89QEMXczenJ}
      bmc: {address: 10.20.9.13}
    - name: HV4
      id: 14
      roles: [compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIF8S+CdxXGCjbfc1SZxNFDpKyix4vSp6mc+tM22uxedO}
      bmc: {address: 10.20.9.14}
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}
