# yaml-language-server: $schema=../config.schema.json
#
# One controller and one compute host, with VLANs on one port. Volumes are in LVM on the controller.
config:
  openstack-ha:backend: inventory
  # Who reaches SSH and the internal APIs.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:highAvailability: false
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, vlan: 110}
    api: {cidr: 192.0.2.0/24, vlan: 115, gateway: 192.0.2.1}
    tunnel: {cidr: 10.20.1.0/24, vlan: 120}
    storage: {cidr: 10.20.2.0/24, vlan: 130}
  openstack-ha:vips: {internal: 10.20.0.10, public: 192.0.2.10}
  openstack-ha:inventory:
    nics: {management: {name: eno1.110}, api: {name: eno1.115}, tunnel: {name: eno1.120}, storage: {name: eno1.130}}
  openstack-ha:physicalNetworks:
    - {name: trunk, interface: eno1}
  # Give a subnet a `pool` if other machines share it.
  openstack-ha:providerNetworks:
    - name: external
      physicalNetwork: trunk
      external: true
      subnets:
        - {cidr: 203.0.113.0/24, gateway: 203.0.113.1, pool: {start: 203.0.113.100, end: 203.0.113.250}}
    - {name: office, physicalNetwork: trunk, vlan: 201, shared: true, subnets: [{cidr: 10.21.0.0/24, gateway: 10.21.0.1}]}
  openstack-ha:ceph: {enabled: false}
  openstack-ha:volumeBackends:
    - name: lvm
      driver: cinder.volume.drivers.lvm.LVMVolumeDriver
      packages: [lvm2, open-iscsi, tgt, thin-provisioning-tools]
      units: [iscsid, tgt]
      # Create the volume group first.
      options: {volume_group: cinder-volumes, target_helper: tgtadm, target_ip_address: 10.20.2.11}
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: ctl1
      id: 11
      roles: [controller, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
    - name: cmp1
      id: 21
      roles: [compute]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDy3qibQA9HG7O+QNIJPjiseqqXqp745HPNmCYuqZZYH}
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}
