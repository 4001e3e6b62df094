"""Cinder's volume manager creates and exports a volume in each backend of the arguments, and writes /run/test/BACKEND.json.

It has the host's configuration, but SQLite and no RabbitMQ.
"""

import eventlet

eventlet.monkey_patch()

import json  # noqa: E402
import shlex  # noqa: E402
import sys  # noqa: E402
import uuid  # noqa: E402
from pathlib import Path  # noqa: E402

from cinder import objects  # noqa: E402

objects.register_all()

import os_brick  # noqa: E402
from cinder import context, coordination, rpc, utils  # noqa: E402
from cinder.common import config  # noqa: E402
from cinder.volume import manager, volume_types, volume_utils  # noqa: E402
from oslo_privsep import priv_context  # noqa: E402

config.CONF([], project="cinder", default_config_files=[f"/etc/cinder/{name}.conf" for name in ("cinder", "backends", "test")])
priv_context.init(root_helper=shlex.split(utils.get_root_helper()))
os_brick.setup(config.CONF)
rpc.init(config.CONF)
coordination.COORDINATOR.start()
admin = context.get_admin_context()

for name in sys.argv[1:]:
    service = manager.VolumeManager(service_name=name, host=f"controllers@{name}")
    service.driver.do_setup(admin)
    service.driver.check_for_setup_error()
    service.driver.set_initialized()
    service.stats["pools"] = {}
    kind = volume_types.get_volume_type_by_name(admin, "__DEFAULT__")["id"]
    volume = objects.Volume(
        admin, host=f"{service.host}#{name}", project_id="p", size=1, status="creating", user_id="u", volume_type_id=kind
    )
    volume.create()
    service.create_volume(admin, volume, allow_reschedule=False)
    attachment = objects.VolumeAttachment(
        admin, attach_mode="rw", attach_status="reserved", instance_uuid=str(uuid.uuid4()), volume_id=volume.id
    )
    attachment.create()
    connector = volume_utils.brick_get_connector_properties(service.configuration.use_multipath_for_image_xfer)
    found = service.attachment_update(admin, volume, connector, attachment.id)
    Path(f"/run/test/{name}.json").write_text(
        json.dumps({"data": found, "driver_volume_type": found["driver_volume_type"], "serial": volume.id})
    )
