"""Nova and Cinder rename a disk in Ceph instead of removing it, and note what it was. components/operations/undelete removes it later."""

import json
import time
from typing import Any

from after_import import after_import

# Ceph counts a client that was killed for another 30 s.
BUSY_SECONDS = 60


def set_aside(rbd: Any, proxy: Any, pool: Any, name: str, about: dict[str, Any]) -> None:
    """Like a removal, it leaves an image that is in use."""
    try:
        for _ in range(BUSY_SECONDS):
            with rbd.Image(pool, name, read_only=True) as image:
                is_used = any(True for _ in image.watchers_list())
            if not is_used:
                with rbd.Image(pool, name) as image:
                    image.metadata_set("openstack-ha.deleted", json.dumps({**about, "time": time.time()}))
                proxy.rename(pool, name, f"openstack-ha-deleted-{time.time_ns()}-{name}")
                return
            time.sleep(1)
    except rbd.ImageNotFound:
        pass


@after_import("cinder.volume.drivers.rbd")
def keep_volumes(module: Any) -> None:
    delete = module.RBDDriver.delete_volume

    def delete_volume(self: Any, volume: Any) -> None:
        about = {
            # Cinder also deletes its own copies, and an empty volume before it imports an image.
            "wanted": volume.status == "deleting" and volume.use_quota and volume.migration_status in (None, "error", "success"),
            "id": volume.id,
            "name": volume.display_name or volume.id,
            "project": volume.project_id,
            "bootable": volume.bootable,
            "properties": dict(volume.glance_metadata or {}),
            "key": volume.encryption_key_id,
            "volume": {
                "description": volume.display_description,
                "metadata": dict(volume.metadata),
                "size": volume.size,
                "volume_type": volume.volume_type_id,
            },
        }
        with module.RADOSClient(self) as client:
            set_aside(self.rbd, self.RBDProxy(), client.ioctx, volume.name, about)
        delete(self, volume)

    module.RBDDriver.delete_volume = delete_volume


@after_import("nova.virt.libvirt.driver")
def keep_disks(module: Any) -> None:
    cleanup, storage = module.LibvirtDriver._cleanup_rbd, module.rbd_utils

    def cleanup_rbd(self: Any, instance: Any) -> None:
        task, driver = instance.task_state or "", storage.RBDDriver()
        properties = {key.removeprefix("image_"): value for key, value in instance.system_metadata.items() if key.startswith("image_")}
        with storage.RADOSClient(driver, driver.pool) as client:
            for name in storage.RbdProxy().list(client.ioctx):
                part = name.removeprefix(f"{instance.uuid}_disk")
                # The way back from a resize removes only that one.
                if part == ".local" or (task != "resize_reverting" and (part == "" or part.startswith(".eph"))):
                    about = {
                        "wanted": bool(instance.launched_at) and not task.startswith(("resize", "shelving")),
                        "id": name,
                        "name": f"{instance.display_name}-{part[1:] or 'root'}",
                        "project": instance.project_id,
                        "bootable": not part,
                        "properties": {} if part else properties,
                        "server": {"id": instance.uuid, "name": instance.display_name},
                    }
                    set_aside(storage.rbd, storage.RbdProxy(), client.ioctx, name, about)
        cleanup(self, instance)

    module.LibvirtDriver._cleanup_rbd = cleanup_rbd
