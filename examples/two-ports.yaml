# yaml-language-server: $schema=../config.schema.json
#
# Three servers with two ports. Ceph shares the management port. The other is a Linux bridge, which has the public VIP and the
# floating IPs. Users come from LDAP: set the secret ldap-bind.
config:
  openstack-ha:backend: inventory
  # Who reaches SSH and the internal APIs.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24}
    external: {cidr: 203.0.113.0/24, gateway: 203.0.113.1}
  openstack-ha:vips: {internal: 10.20.0.10, public: 203.0.113.10}
  openstack-ha:inventory:
    nics: {management: {name: eno1}, external: {name: br0}, provider: {name: br0}}
  openstack-ha:ldap:
    urls: ["ldaps://ldap1.example.org", "ldaps://ldap2.example.org"]
    bindDn: cn=keystone,dc=example,dc=org
    users: ou=people,dc=example,dc=org
    groups: ou=groups,dc=example,dc=org
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: node1
      id: 11
      roles: [controller, compute, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMoS8xuMv18p4mjqZMIKN/PVC1OdiR2ww+vHwPZrH7mK}
      bmc: {address: 10.20.9.11}
      disks: [/dev/disk/by-id/nvme-eui.0000000000110001]
    - name: node2
      id: 12
      roles: [controller, compute, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBWxinJDJXaVcE9mo7HdyTERlPx9LhiW9EDMUXx3erfs}
      bmc: {address: 10.20.9.12}
      disks: [/dev/disk/by-id/nvme-eui.0000000000120001]
    - name: node3
      id: 13
      roles: [controller, compute, network, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDtbscbnt22rqK/YlRbiQUCmf8a+K6BxzDuX0bLgjCON}
      bmc: {address: 10.20.9.13}
      disks: [/dev/disk/by-id/nvme-eui.0000000000130001]
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}
