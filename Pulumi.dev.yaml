# yaml-language-server: $schema=./config.schema.json
#
# The development stack, and the lab that `init` writes: a whole cloud as three containers on this machine. Every option,
# its default and its reason are in docs/options.md, and show up in an editor that reads the line above.
config:
  openstack-ha:region: RegionOne
  openstack-ha:backend: lab
  openstack-ha:networks:
    management: {cidr: 10.77.0.0/24}
    tunnel: {cidr: 10.77.1.0/24}
    storage: {cidr: 10.77.2.0/24}
    # This machine is the router: floating addresses are reached from it.
    external: {cidr: 10.77.3.0/24, gateway: 10.77.3.1}
  openstack-ha:vips: {internal: 10.77.0.10, public: 10.77.3.10}
  openstack-ha:content: {debianImage: true}
  # A host's address on each network is the network address plus its id.
  openstack-ha:hosts:
    - {name: ctl1, roles: [controller, compute, network, storage], id: 11, failureDomain: rack1}
    - {name: ctl2, roles: [controller, compute, network, storage], id: 12, failureDomain: rack2}
    - {name: ctl3, roles: [controller, compute, network, storage], id: 13, failureDomain: rack3}
