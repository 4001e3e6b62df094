# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
alertmanager.url: http://127.0.0.1:9093
