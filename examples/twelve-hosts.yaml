# yaml-language-server: $schema=../config.schema.json
#
# A complete site: twelve empty servers in three racks, with bonds, backups, alerts and company login.
# You can check and preview it before the servers arrive. docs/production.md leads from this file to a cloud.
#
# It needs these secrets. Set each with: ./cloud config set secrets.NAME --secret
#   pacemaker-bmc   the BMCs' password
#   ldap-bind       the password of ldap.bindDn
#   alert-on-call   PagerDuty's routing key
config:
  openstack-ha:backend: inventory

  # All are VLANs on one bond. The BMCs are in 10.20.9.0/24, behind the management network's router.
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, vlan: 110, gateway: 10.20.0.1}
    api: {cidr: 192.0.2.0/24, vlan: 115, gateway: 192.0.2.1}
    tunnel: {cidr: 10.20.1.0/24, vlan: 120, mtu: 9000}
    storage: {cidr: 10.20.2.0/24, vlan: 130, mtu: 9000}
  # Free addresses, which move to a healthy controller: one for the cloud's own services, one for users.
  openstack-ha:vips: {internal: 10.20.0.10, public: 192.0.2.10}
  # Who reaches SSH and the internal APIs. Include the machine that runs Pulumi.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}

  openstack-ha:inventory:
    # The example's certificate stands in for the BMCs' CA. Name yours, or remove `authority` and run ./cloud host trust.
    bmc: {protocol: redfish, user: fence, authority: tls/production.example.pem}
    nameservers: [10.20.0.2]
    # LACP. ./cloud host inspect finds each server's two ports, and gives them these names.
    interfaces:
      bond0: {bond: [port1, port2]}
    nics:
      management: {name: bond0.110}
      api: {name: bond0.115}
      tunnel: {name: bond0.120}
      storage: {name: bond0.130}

  # Open vSwitch gets the bond's other VLANs: one for floating IPs, and one for servers (VMs) in the office's network.
  openstack-ha:physicalNetworks:
    - {name: trunk, interface: bond0}
  openstack-ha:providerNetworks:
    - name: external
      physicalNetwork: trunk
      vlan: 140
      external: true
      subnets:
        - {cidr: 203.0.113.0/24, gateway: 203.0.113.1, pool: {start: 203.0.113.100, end: 203.0.113.250}}
    - name: office
      physicalNetwork: trunk
      vlan: 201
      shared: true
      subnets:
        - {cidr: 10.21.0.0/24, gateway: 10.21.0.1, pool: {start: 10.21.0.100, end: 10.21.0.250}}
  # Name servers that servers get by DHCP.
  openstack-ha:neutron: {nameservers: [203.0.113.2]}

  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}

  # Of each controller. Workers and caches follow from it.
  openstack-ha:controllerSize: {cpus: 24, memoryGiB: 64}
  # One copy in each rack.
  openstack-ha:ceph: {failureDomain: rack, osdMemoryMiB: 4096}
  openstack-ha:time: {enabled: true, servers: [ntp.example.org]}

  # The control plane, each hour. Allow the key from ./cloud backup --public-key on that server.
  openstack-ha:backup:
    repository: sftp:backup@vault.example.org:/srv/cloud
    hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w
  # Users back up their volumes themselves, to a place outside of Ceph.
  openstack-ha:services: [cinder-backup]
  openstack-ha:volumeBackups: {nfs: {share: "10.20.2.50:/backups"}}

  openstack-ha:monitoring:
    enabled: true
    receivers:
      - {name: team, type: email, to: [ops@example.org], from: cloud@example.org, server: "mail.example.org:587"}
      - {name: on-call, type: pagerduty, severity: critical}
      # A service that tells you when these requests stop, because a dead cloud sends no alert.
      - {name: outside, type: heartbeat, url: "https://watch.example.org/cloud"}
  openstack-ha:logs: {server: logs.example.org}

  openstack-ha:ldap:
    urls: ["ldaps://ldap1.example.org", "ldaps://ldap2.example.org"]
    bindDn: cn=keystone,dc=example,dc=org
    users: ou=people,dc=example,dc=org
    groups: ou=groups,dc=example,dc=org

  # A host's address on each network is the network address plus its id. When the servers have arrived, write their serial
  # numbers, and set each `disks` to []. ./cloud host inspect --all then adds the ports and disks.
  openstack-ha:hosts:
    - name: ctl1
      id: 11
      roles: [controller, network]
      failureDomain: rack1
      bmc: {address: 10.20.9.11}
      install: {serial: SERIAL-11}
    - name: ctl2
      id: 12
      roles: [controller, network]
      failureDomain: rack2
      bmc: {address: 10.20.9.12}
      install: {serial: SERIAL-12}
    - name: ctl3
      id: 13
      roles: [controller, network]
      failureDomain: rack3
      bmc: {address: 10.20.9.13}
      install: {serial: SERIAL-13}
    - name: sto1
      id: 41
      roles: [storage]
      failureDomain: rack1
      bmc: {address: 10.20.9.41}
      install: {serial: SERIAL-41}
      disks: [/dev/disk/by-id/nvme-eui.0000000000410001, /dev/disk/by-id/nvme-eui.0000000000410002]
    - name: sto2
      id: 42
      roles: [storage]
      failureDomain: rack2
      bmc: {address: 10.20.9.42}
      install: {serial: SERIAL-42}
      disks: [/dev/disk/by-id/nvme-eui.0000000000420001, /dev/disk/by-id/nvme-eui.0000000000420002]
    - name: sto3
      id: 43
      roles: [storage]
      failureDomain: rack3
      bmc: {address: 10.20.9.43}
      install: {serial: SERIAL-43}
      disks: [/dev/disk/by-id/nvme-eui.0000000000430001, /dev/disk/by-id/nvme-eui.0000000000430002]
    - name: cmp1
      id: 21
      roles: [compute]
      failureDomain: rack1
      bmc: {address: 10.20.9.21}
      install: {serial: SERIAL-21}
    - name: cmp2
      id: 22
      roles: [compute]
      failureDomain: rack2
      bmc: {address: 10.20.9.22}
      install: {serial: SERIAL-22}
    - name: cmp3
      id: 23
      roles: [compute]
      failureDomain: rack3
      bmc: {address: 10.20.9.23}
      install: {serial: SERIAL-23}
    - name: cmp4
      id: 24
      roles: [compute]
      failureDomain: rack1
      bmc: {address: 10.20.9.24}
      install: {serial: SERIAL-24}
    - name: cmp5
      id: 25
      roles: [compute]
      failureDomain: rack2
      bmc: {address: 10.20.9.25}
      install: {serial: SERIAL-25}
    - name: cmp6
      id: 26
      roles: [compute]
      failureDomain: rack3
      bmc: {address: 10.20.9.26}
      install: {serial: SERIAL-26}
