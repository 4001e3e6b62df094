# yaml-language-server: $schema=./config.schema.json
#
# The smallest lab: a whole cloud on one host. See docs/one-host.md.
config:
  openstack-ha:backend: lab
  openstack-ha:highAvailability: false
  openstack-ha:networks:
    management: {cidr: 10.78.0.0/24}
    tunnel: {cidr: 10.78.1.0/24}
    storage: {cidr: 10.78.2.0/24}
    # This machine is the router: floating addresses are reached from it.
    external: {cidr: 10.78.3.0/24, gateway: 10.78.3.1}
  openstack-ha:vips: {internal: 10.78.0.10, public: 10.78.3.10}
  openstack-ha:content: {debianImage: true}
  openstack-ha:hosts:
    - {name: one, roles: [controller, compute, network, storage], id: 11}
