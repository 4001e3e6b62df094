# yaml-language-server: $schema=../config.schema.json
#
# Servers with different ports and without BMCs. One controller also runs servers. APIs and tunnels share a network.
config:
  openstack-ha:backend: inventory
  openstack-ha:networks:
    management: {cidr: 10.20.0.0/24, gateway: 10.20.0.1}
    storage: {cidr: 10.20.2.0/24}
    external: {cidr: 203.0.113.0/24, gateway: 203.0.113.1}
  openstack-ha:vips: {internal: 10.20.0.9, public: 10.20.0.10}
  # Who reaches SSH and the internal APIs. Include the machine that runs Pulumi.
  openstack-ha:firewall: {operators: [10.20.8.0/24]}
  openstack-ha:fencing: {method: sbd}
  openstack-ha:inventory:
    nics: {management: {name: eno1}, storage: {name: eno2}, provider: {name: eno3}}
  # An example without a key. Replace it: docs/production.md.
  openstack-ha:tls: {certificate: tls/production.example.pem, authority: tls/production.example.pem, name: cloud.example.org}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - name: ash.lab.example.org
      id: 11
      roles: [controller, compute, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJIKc02ZO1AP1XzDSzQx/ldhh+kjYKXmyQlyrHO+Ixb4}
    - name: birch.lab.example.org
      id: 12
      roles: [controller, network]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH3K+DSHSJwXEZK9fEP9bvb4G3cD3m7JU6fS3/qK8+yO}
      nics: {provider: {name: enp4s0}}
    - name: cedar.lab.example.org
      id: 13
      roles: [controller, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIItxB1GMZKNax229gMsvthlCHafl5X2w91sP3c75LQ8m}
      disks: [/dev/disk/by-id/nvme-eui.0000000000130001]
    - name: elm.lab.example.org
      id: 21
      roles: [compute, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDfPrYcO3rDlRYLt87kGN6UOb0P+h4EKATvHCnk+LPE3}
      disks: [/dev/disk/by-id/nvme-eui.0000000000210001]
      nics: {management: {name: enp1s0}, storage: {name: enp2s0}}
    - name: fir.lab.example.org
      id: 22
      roles: [compute, storage]
      ssh: {hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICj1jw6X6uswOK5jY9M57DHT2gVIn3mmUmfaYIxAq3Jd}
      disks: [/dev/disk/by-id/nvme-eui.0000000000220001]
  openstack-ha:backup: {repository: "sftp:backup@vault.example.org:/srv/cloud", hostKey: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDpap0nhKHPa/Z8ajA1W/rHAQQG7NQdpE/DOw0n1Pw6w}
  openstack-ha:monitoring: {enabled: true, receivers: [{name: ops, type: email, to: [ops@example.org], from: cloud@example.org, server: mail.example.org}]}
