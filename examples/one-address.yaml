# yaml-language-server: $schema=../config.schema.json
#
# Separate roles, with one address for everything. Hard disks have their Ceph databases on NVMe.
config:
  openstack-ha:backend: inventory
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, gateway: 10.20.0.1, mtu: 9000}
  openstack-ha:vips: {internal: 10.20.0.9, public: 10.20.0.10}
  # Who reaches SSH and the internal APIs. Include the machine that runs Pulumi.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:inventory:
    nics: {management: {name: bond0}}
  openstack-ha:physicalNetworks:
    - {name: outside, interface: eno3, onCompute: false}
  openstack-ha:providerNetworks:
    - name: external
      physicalNetwork: outside
      external: true
      subnets:
        - {cidr: 203.0.113.0/24, gateway: 203.0.113.1, pool: {start: 203.0.113.100, end: 203.0.113.250}}
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: site1-control-01a
      id: 11
      roles: [controller, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIM9VSSCRTffrUkCwSPXIAiIUjFj4uXPCRHbZ9qs82Ah}
      bmc: {address: 10.20.9.11}
    - name: site1-control-02a
      id: 12
      roles: [controller, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDhBQH9ASr5sh6XJv0anQocbW3PlP2UCH9/pYTMvw1e/}
      bmc: {address: 10.20.9.12}
    - name: site1-control-03a
      id: 13
      roles: [controller, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAxEPVoIwhqoJL9HIs+rmzcod2gACKrbHO3XyMz+NAbG}
      bmc: {address: 10.20.9.13}
    - name: site1-compute-01a
      id: 21
      roles: [compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINjuJpvR9RQUjLsJiPC0twMgODhV4Kq2VcGJD1LiCQMk}
      bmc: {address: 10.20.9.21}
    - name: site1-compute-02a
      id: 22
      roles: [compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGOwCAPsr3vff3xEc4/08TQlOo6BCzYdw4rdEv4L7hB0}
      bmc: {address: 10.20.9.22}
    - name: site1-storage-01a
      id: 41
      roles: [storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINX3EgBzZkvcSzF8ybfJ/aVyU56qZVuyeLKExeuMeC9B}
      bmc: {address: 10.20.9.41}
      osds:
        - {disk: /dev/disk/by-id/wwn-0x0000000000410001, database: /dev/disk/by-id/nvme-eui.0000000000410009-part1}
        - {disk: /dev/disk/by-id/wwn-0x0000000000410002, database: /dev/disk/by-id/nvme-eui.0000000000410009-part2}
    - name: site1-storage-02a
      id: 42
      roles: [storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICLbxHIhtqUF2iHKHsiR3ynK5817MdNPlr5B5GMRxSI5}
      bmc: {address: 10.20.9.42}
      osds:
        - {disk: /dev/disk/by-id/wwn-0x0000000000420001, database: /dev/disk/by-id/nvme-eui.0000000000420009-part1}
        - {disk: /dev/disk/by-id/wwn-0x0000000000420002, database: /dev/disk/by-id/nvme-eui.0000000000420009-part2}
    - name: site1-storage-03a
      id: 43
      roles: [storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPW4q1aoJfJDyemik3zzSvjO3WwM8YR7YdMNKYSEF+k6}
      bmc: {address: 10.20.9.43}
      osds:
        - {disk: /dev/disk/by-id/wwn-0x0000000000430001, database: /dev/disk/by-id/nvme-eui.0000000000430009-part1}
        - {disk: /dev/disk/by-id/wwn-0x0000000000430002, database: /dev/disk/by-id/nvme-eui.0000000000430009-part2}
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}
