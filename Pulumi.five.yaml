# yaml-language-server: $schema=./config.schema.json
#
# A lab with compute hosts of their own: three controllers that are network and storage hosts too, and two compute hosts.
# It has the networks of Pulumi.dev.yaml, so only one of the two can run.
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
    - {name: ctl1, roles: [controller, network, storage], id: 11, failureDomain: rack1}
    - {name: ctl2, roles: [controller, network, storage], id: 12, failureDomain: rack2}
    - {name: ctl3, roles: [controller, network, storage], id: 13, failureDomain: rack3}
    - {name: cmp1, roles: [compute], id: 21, failureDomain: rack1}
    - {name: cmp2, roles: [compute], id: 22, failureDomain: rack2}
