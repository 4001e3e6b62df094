# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
"os_compute_api:os-server-external-events:create": "rule:context_is_admin or role:service"
"os_compute_api:os-hypervisors:list-detail": "rule:context_is_admin or role:service"
"os_compute_api:os-services:list": "rule:context_is_admin or role:service"
"os_compute_api:os-services:update": "rule:context_is_admin or role:service"
