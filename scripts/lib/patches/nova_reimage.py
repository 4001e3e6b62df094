"""OSSA-2026-055: Nova's API refuses to write a new image to the boot volume of a server that has a volume on iSCSI or Fibre Channel.

A user can make that fail. Nova then keeps the paths of devices that it has given up, and the next start opens whatever has them by then.
"""

import json
from typing import Any

from after_import import after_import

# Their paths have the volume's id, so they never lead to another.
BY_NAME = {"nfs", "rbd"}


def protocol(mapping: Any) -> Any:
    return (json.loads(mapping.connection_info or "null") or {}).get("driver_volume_type")


@after_import("nova.compute.api")
def guard_rebuild(api: Any) -> None:
    rebuild = api.API.rebuild

    def rebuild_if_safe(self: Any, context: Any, instance: Any, *args: Any, **options: Any) -> Any:
        if options.get("reimage_boot_volume"):
            mappings = api.objects.BlockDeviceMappingList.get_by_instance_uuid(context, instance.uuid)
            volumes = [each for each in mappings if each.is_volume]
            if any(each.is_root for each in volumes) and any(protocol(each) not in BY_NAME for each in volumes):
                raise api.exception.Forbidden(
                    "To rebuild a boot volume, all of the server's volumes must be in Ceph or on NFS. Fix: create a new server"
                )
        return rebuild(self, context, instance, *args, **options)

    api.API.rebuild = rebuild_if_safe
