# yaml-language-server: $schema=../config.schema.json
#
# Volumes in an existing Ceph, local disks for servers, VLANs for the projects' networks, and login by OpenID. The hosts have their
# VLANs on a Linux bridge. Set the secrets ceph-cinder, ceph-glance and openid-client.
config:
  openstack-ha:backend: inventory
  # Who reaches SSH and the internal APIs.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, vlan: 110}
    api: {cidr: 192.0.2.0/24, vlan: 115, gateway: 192.0.2.1}
    storage: {cidr: 10.20.2.0/24, vlan: 130}
  openstack-ha:vips: {internal: 10.20.0.10, public: 192.0.2.10}
  openstack-ha:inventory:
    nics: {management: {name: br0.110}, api: {name: br0.115}, storage: {name: br0.130}}
  openstack-ha:physicalNetworks:
    - {name: trunk, interface: br0, tenantVlans: 1000-1499}
  openstack-ha:providerNetworks:
    - name: external
      physicalNetwork: trunk
      vlan: 140
      external: true
      subnets:
        - {cidr: 203.0.113.0/24, gateway: 203.0.113.1, pool: {start: 203.0.113.100, end: 203.0.113.250}}
  openstack-ha:ceph:
    external:
      fsid: 0b6e7a52-3c1d-4f0e-9a57-2d8c4e6f1a30
      monitors: [10.20.2.41, 10.20.2.42, 10.20.2.43]
  openstack-ha:nova: {disks: local}
  openstack-ha:openid: {issuer: "https://login.example.org/realms/staff", clientId: openstack, cliClientId: openstack-cli}
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: ctl1
      id: 11
      roles: [controller, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
      bmc: {address: 10.20.9.11}
    - name: ctl2
      id: 12
      roles: [controller, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPwnVzgiWyL9NHQUOxx1pfwjoEmx2pYmqVN0yDHzcXkU}
      bmc: {address: 10.20.9.12}
    - name: ctl3
      id: 13
      roles: [controller, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH7/UaBic0Wa+H4mLYirqoIdE2eadgK1B+S/UUT2sxj4}
      bmc: {address: 10.20.9.13}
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
