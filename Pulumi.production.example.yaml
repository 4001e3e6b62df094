# yaml-language-server: $schema=./config.schema.json
#
# A production cloud on bare metal, to fill in: three controllers, three storage, two network and four compute hosts in
# three racks. docs/production.md walks through it, from racked machines to the first server.
#
#   cp Pulumi.production.example.yaml Pulumi.production.yaml
#   ./cloud pulumi stack init production --secrets-provider 'awskms://alias/openstack-ha?region=eu-central-1'
#
# The second line adds `secretsprovider` and `encryptedkey` to this file, below. Any provider of Pulumi's will do (azurekeyvault,
# gcpkms, hashivault, or a passphrase). Who can use it can read every password of the cloud. Then set the BMCs' password:
#
#   ./cloud config set secrets.pacemaker-bmc --secret -s production
#
# Replace every address, VLAN, host key, MAC address, interface and disk. `./cloud precheck -s production` finds what you forgot.
#
# secretsprovider: awskms://alias/openstack-ha?region=eu-central-1
# encryptedkey: (written by `pulumi stack init`)
config:
  openstack-ha:region: RegionOne
  openstack-ha:backend: inventory
  # Who reaches SSH and the internal APIs.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}

  # All four are VLANs of one bond of two ports here; each host has its address on them already (see `nics` below). The
  # management controllers have a network of their own, 10.20.9.0/24, which the controllers reach by a router.
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, vlan: 110, gateway: 10.20.0.1}
    # Servers get an MTU of 8942 bytes: Geneve's headers take 58.
    tunnel: {cidr: 10.20.1.0/24, vlan: 120, mtu: 9000}
    storage: {cidr: 10.20.2.0/24, vlan: 130, mtu: 9000}
    # Public APIs and floating addresses. Only controllers have an address of their own here.
    external: {cidr: 203.0.113.0/24, vlan: 140, gateway: 203.0.113.1}

  # Virtual IPs, which move to a healthy controller: one for the cloud's own services, one for people. No machine may have them.
  openstack-ha:vips: {internal: 10.20.0.10, public: 203.0.113.10}

  # How people reach the public APIs. The certificate is an example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}

  openstack-ha:inventory:
    # Another account than root needs `sudo` without a password.
    ssh:
      user: deploy
      # Without a bastion, this machine has to reach the management network itself.
      # bastion: {address: bastion.example.org, user: deploy, hostKey: ssh-ed25519 AAAA…}
    # What fencing logs in as. A host with a password of its own has `bmc: {address: …, ownPassword: true}` and the secret
    # bmc-HOST.
    bmc: {user: fence}
    # Where a host has other names it says so itself.
    nics:
      management: {name: bond0.110}
      tunnel: {name: bond0.120}
      storage: {name: bond0.130}
      external: {name: bond0.140}
      # VLAN 140 again, on ports of its own: what Open vSwitch takes cannot have an address.
      provider: {name: bond1.140, bond: [eno3, eno4]}

  # A host's address on each network is the network address plus its id; `addresses` sets others.
  openstack-ha:hosts:
    # Controllers: one in each rack, so that the loss of a rack leaves a majority.
    - name: ctl1
      id: 11
      roles: [controller]
      failureDomain: rack1
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
      bmc: {address: 10.20.9.11}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:0b:01", bond: [eno1, eno2]}
    - name: ctl2
      id: 12
      roles: [controller]
      failureDomain: rack2
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPwnVzgiWyL9NHQUOxx1pfwjoEmx2pYmqVN0yDHzcXkU}
      bmc: {address: 10.20.9.12}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:0c:01", bond: [eno1, eno2]}
    - name: ctl3
      id: 13
      roles: [controller]
      failureDomain: rack3
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH7/UaBic0Wa+H4mLYirqoIdE2eadgK1B+S/UUT2sxj4}
      bmc: {address: 10.20.9.13}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:0d:01", bond: [eno1, eno2]}
    # Storage: each gives whole, empty disks to Ceph. A copy of each object is on each of the three.
    - name: sto1
      id: 41
      roles: [storage]
      failureDomain: rack1
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHaoEZrGH3mBjQJGMj1pzPYQBPLTz9bMy84SDEIkDm7L}
      bmc: {address: 10.20.9.41}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:29:01", bond: [eno1, eno2]}
      disks:
        - /dev/disk/by-id/nvme-eui.0000000000410001
        - /dev/disk/by-id/nvme-eui.0000000000410002
    - name: sto2
      id: 42
      roles: [storage]
      failureDomain: rack2
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINIAhnF+9et2D0OqO4rD2LzhRcqAAR8VpU4D9y8JvDP/}
      bmc: {address: 10.20.9.42}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:2a:01", bond: [eno1, eno2]}
      disks:
        - /dev/disk/by-id/nvme-eui.0000000000420001
        - /dev/disk/by-id/nvme-eui.0000000000420002
    - name: sto3
      id: 43
      roles: [storage]
      failureDomain: rack3
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAq9UfcYcVOj+wyYLo4y4VeAErJVZnt4IWm7fSFC5NKh}
      bmc: {address: 10.20.9.43}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:2b:01", bond: [eno1, eno2]}
      disks:
        - /dev/disk/by-id/nvme-eui.0000000000430001
        - /dev/disk/by-id/nvme-eui.0000000000430002
    # Network: gateways of the servers (VMs). `provider` is a port on the external network that has no address; Open vSwitch takes it.
    - name: net1
      id: 31
      roles: [network]
      failureDomain: rack1
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGwnDvLyUdVx9iXmv8UxGVmy1zAecf9R61Zxe4/XXTdN}
      bmc: {address: 10.20.9.31}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:1f:01", bond: [eno1, eno2]}
    - name: net2
      id: 32
      roles: [network]
      failureDomain: rack2
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIC2qmpZF85gaqTQiC+a1twC7IS+TZjaDRuxbk75Ci978}
      bmc: {address: 10.20.9.32}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:20:01", bond: [eno1, eno2]}
    # Compute: hosts of the servers (VMs). They need hardware virtualisation.
    - name: cmp1
      id: 21
      roles: [compute]
      failureDomain: rack1
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDy3qibQA9HG7O+QNIJPjiseqqXqp745HPNmCYuqZZYH}
      bmc: {address: 10.20.9.21}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:15:01", bond: [eno1, eno2]}
    - name: cmp2
      id: 22
      roles: [compute]
      failureDomain: rack2
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH/QBCv3Y9VxInYHgM7qnz3gqxpj6O3aOlFQslqDE3Tu}
      bmc: {address: 10.20.9.22}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:16:01", bond: [eno1, eno2]}
    - name: cmp3
      id: 23
      roles: [compute]
      failureDomain: rack3
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIL1t3qzy4coYmrhfDZ/Eb+nGGdo0mugQcKPkRmfY431l}
      bmc: {address: 10.20.9.23}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:17:01", bond: [eno1, eno2]}
    - name: cmp4
      id: 24
      roles: [compute]
      failureDomain: rack1
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIL74bsFadJYCJ5SzR2M+HlEUyfLOBn7wNmZjAGB/uoy+}
      bmc: {address: 10.20.9.24}
      nics:
        management: {name: bond0.110, mac: "02:00:00:00:18:01", bond: [eno1, eno2]}

  # Of each controller. Workers and caches follow from it (docs/sizing.md).
  openstack-ha:controllerSize: {cpus: 24, memoryGiB: 64}
  # An option wins over that.
  openstack-ha:keystone: {processes: 8}
  openstack-ha:ceph: {failureDomain: rack, placementGroups: 64, osdMemoryMiB: 4096}
  # Name servers that servers (VMs) get by DHCP.
  openstack-ha:neutron: {nameservers: [203.0.113.2, 203.0.113.3]}
  openstack-ha:content:
    # A tiny image for a first try, built on this machine.
    testImage: true
    floatingPool: {start: 203.0.113.100, end: 203.0.113.250}
    flavors:
      # The one that `./cloud up` uses; `./cloud verify` needs both.
      - {name: m1.nano, vcpus: 1, ramMiB: 192, diskGiB: 1}
      - {name: m1.micro, vcpus: 1, ramMiB: 256, diskGiB: 1}
      - {name: m1.small, vcpus: 1, ramMiB: 2048, diskGiB: 20}
      - {name: m1.medium, vcpus: 2, ramMiB: 4096, diskGiB: 40}
      - {name: m1.large, vcpus: 4, ramMiB: 8192, diskGiB: 80}
    quotas: {instances: 100, cores: 400, ramMiB: 819200, volumes: 200, gigabytes: 4000, floatingips: 50}
  # A new cloud needs a place for backups (docs/backup.md) and a receiver of alerts (docs/monitoring.md), or the word none for each.
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}

  # TLS between the hosts, and least privilege (docs/security.md).
  openstack-ha:security: {tls: required}
  openstack-ha:time: {enabled: true}
