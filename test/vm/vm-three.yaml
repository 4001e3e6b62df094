# Three controllers with Keystone. support/suite.ts adds the hypervisor, the package sources and a certificate.
config:
  openstack-ha:backend: libvirt
  openstack-ha:safeDefaults: false
  openstack-ha:timeFactor: 20
  openstack-ha:networks:
    management: { cidr: 10.85.0.0/24 }
    tunnel: { cidr: 10.85.1.0/24 }
    storage: { cidr: 10.85.2.0/24 }
    external: { cidr: 10.85.3.0/24 }
  openstack-ha:vips: { internal: 10.85.0.10, public: 10.85.3.10 }
  openstack-ha:hosts:
    - { name: ctl1, roles: [controller], id: 11, failureDomain: here }
    - { name: ctl2, roles: [controller], id: 12, failureDomain: here }
    - { name: ctl3, roles: [controller], id: 13, failureDomain: here }
  openstack-ha:libvirt:
    sizes:
      controller: { vcpus: 1, memoryMiB: 2048 }
