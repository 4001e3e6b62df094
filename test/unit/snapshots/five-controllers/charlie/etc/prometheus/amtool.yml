# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
alertmanager.url: http://172.20.0.13:9093
