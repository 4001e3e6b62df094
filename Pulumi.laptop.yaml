# yaml-language-server: $schema=./config.schema.json
#
# The smallest lab: a whole cloud on one host. See docs/one-host.md.
config:
  openstack-ha:backend: lab
  openstack-ha:highAvailability: false
  openstack-ha:networks:
    management: {cidr: 10.76.0.0/24}
    tunnel: {cidr: 10.76.1.0/24}
    storage: {cidr: 10.76.2.0/24}
    # This machine is the router: floating addresses are reached from it.
    external: {cidr: 10.76.3.0/24, gateway: 10.76.3.1}
  openstack-ha:vips: {internal: 10.76.0.10, public: 10.76.3.10}
  openstack-ha:hosts:
    - {name: one, roles: [controller, compute, network, storage], id: 11}
