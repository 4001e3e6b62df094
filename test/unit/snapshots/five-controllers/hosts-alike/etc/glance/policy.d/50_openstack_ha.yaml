# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
"add_image_location": "role:service or service_roles:service"
