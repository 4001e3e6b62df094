# Written by openstack-ha: a change made here is lost at the next `pulumi up`.
"secret:decrypt": "role:admin or rule:secret_acl_read or (rule:secret_project_member and (rule:secret_owner or rule:secret_is_not_private))"
