# What the operator adds to the file that `init --discover` writes for the machines of rack.sh. Each host gets the roles of this one.
config:
  openstack-ha:networks:
    management: { cidr: 10.86.0.0/24, vlan: 110, gateway: 10.86.0.1 }
    api: { cidr: 10.86.3.0/24, vlan: 140, gateway: 10.86.3.1 }
  openstack-ha:vips: { internal: 10.86.0.9, public: 10.86.3.10 }
  openstack-ha:firewall: { operators: [10.86.0.1] }
  openstack-ha:inventory:
    ssh: { user: deploy }
    nameservers: [10.86.0.1]
    nics: { management: { name: bond0.110 }, api: { name: bond0.140 } }
    # The kernel's own choices cost an emulated processor much more than a real one.
    install: { kernelOptions: [mitigations=off, init_on_alloc=0, tsc=reliable] }
  openstack-ha:hosts:
    - { roles: [controller] }
