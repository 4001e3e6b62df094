"""Which servers nova-compute takes for those with only volumes, by Nova's own records."""

import json
import sys
import uuid

import nova.monkey_patch  # noqa: F401
from nova import config, context, objects

objects.register_all()
sys.path.insert(0, "/usr/local/lib/openstack-ha/python")

import live_copies  # noqa: E402

config.parse_args([""], default_config_files=["/etc/nova/nova.conf"])
admin = context.get_admin_context()
IMAGE = str(uuid.uuid4())


def has_local_disks(root, image, ephemeral=0):
    server = objects.Instance(admin, uuid=str(uuid.uuid4()), project_id="tenant", user_id="user", image_ref=image, ephemeral_gb=ephemeral)
    server.create()
    for index, place in ((0, root), (None, "volume")):
        objects.BlockDeviceMapping(admin, instance_uuid=server.uuid, boot_index=index, source_type="image", destination_type=place).create()
    return live_copies.has_local_disks(admin, server)


CASES = {"image": ("local", IMAGE), "volume": ("volume", ""), "snapshot": ("volume", IMAGE), "ephemeral": ("volume", IMAGE, 1)}
print(json.dumps({name: has_local_disks(*case) for name, case in CASES.items()}))
