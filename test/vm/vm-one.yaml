# One host with all roles. support/suite.ts adds the hypervisor, the package sources and a certificate.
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
  openstack-ha:highAvailability: false
  # Each process takes minutes to start.
  openstack-ha:nova: { minApiProcesses: 1 }
  openstack-ha:workers: { apiProcesses: 1 }
  openstack-ha:hosts:
    - { name: one, roles: [controller, compute, network, storage], id: 11 }
  openstack-ha:libvirt:
    sizes:
      controller: { vcpus: 2, memoryMiB: 5120 }
      compute: { vcpus: 2, memoryMiB: 2048 }
      network: { memoryMiB: 512 }
      storage: { memoryMiB: 1024 }
  openstack-ha:ceph: { encrypt: true }
