"""Cinder's driver for backups saves a file as a volume, and restores it. It has the host's configuration, but SQLite and no RabbitMQ."""

import eventlet

eventlet.monkey_patch()

import shlex  # noqa: E402
import tempfile  # noqa: E402

from cinder import objects  # noqa: E402

objects.register_all()

import os_brick  # noqa: E402
from cinder import context, coordination, rpc, utils  # noqa: E402
from cinder.backup import manager  # noqa: E402
from cinder.common import config  # noqa: E402
from cinder.volume import volume_types  # noqa: E402
from oslo_privsep import priv_context  # noqa: E402

config.CONF([], project="cinder", default_config_files=[f"/etc/cinder/{name}.conf" for name in ("cinder", "backup", "test")])
priv_context.init(root_helper=shlex.split(utils.get_root_helper()))
os_brick.setup(config.CONF)
rpc.init(config.CONF)
coordination.COORDINATOR.start()
admin = context.get_admin_context()

driver = manager.BackupManager().service(admin)
driver.check_for_setup_error()
kind = volume_types.get_volume_type_by_name(admin, "__DEFAULT__")["id"]
volume = objects.Volume(admin, project_id="p", size=1, status="backing-up", user_id="u", volume_type_id=kind)
volume.create()
backup = objects.Backup(admin, project_id="p", size=1, status="creating", user_id="u", volume_id=volume.id)
backup.create()

with tempfile.TemporaryFile() as source, tempfile.TemporaryFile() as target:
    source.write(b"kept".ljust(32768))
    source.seek(0)
    driver.backup(backup, source)
    backup.status = "restoring"
    backup.save()
    driver.restore(backup, volume.id, target, False)
    target.seek(0)
    print("restored:", target.read(4).decode())
