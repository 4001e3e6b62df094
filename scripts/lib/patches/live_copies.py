"""Keep a server from running twice when its host has died at the end of a live migration.

The server may run on the destination already, while Nova still has it on the source. Both an evacuation and the returning source would
start it again, on the same disks. So they first have the destination end its copy, and fail if it doesn't answer.
"""

from collections.abc import Callable
from typing import Any

from after_import import after_import


def log() -> Any:
    import logging

    return logging.getLogger("nova.openstack_ha")


def runs(call: Callable[..., Any], context: Any, instance: Any) -> bool:
    from nova import exception

    try:
        call(context, "get_instance_diagnostics", instance=instance)
    except (exception.InstanceInvalidState, exception.InstanceNotFound):
        return False
    return True


def only_volumes(context: Any, instance: Any) -> bool:
    """An image's id proves nothing: a server from the snapshot of one on a volume has one too."""
    from nova.compute import utils

    return not instance.ephemeral_gb and bool(utils.is_volume_backed_instance(context, instance))


def has_local_disks(context: Any, instance: Any) -> bool:
    """This host keeps disks as the server's host does: it is that host, or instance HA has chosen it for that."""
    from nova import conf

    return conf.CONF.libvirt.images_type != "rbd" and not only_volumes(context, instance)


def has_other_volumes(context: Any, instance: Any) -> bool:
    """Than those in Ceph."""
    import json

    from nova import objects

    volumes = [each for each in objects.BlockDeviceMappingList.get_by_instance_uuid(context, instance.uuid) if each.is_volume]
    return any((json.loads(each.connection_info or "null") or {}).get("driver_volume_type") != "rbd" for each in volumes)


def forget_attachments(context: Any, instance: Any) -> None:
    """Nova knows only the destination's by now. With those of the source, Cinder would refuse a third."""
    from nova import objects
    from nova.volume import cinder

    for disk in objects.BlockDeviceMappingList.get_by_instance_uuid(context, instance.uuid):
        # Nova's own list has only the attachments of the caller's project.
        for each in cinder.cinderclient(context).volumes.get(disk.volume_id).attachments if disk.attachment_id else ():
            if each["server_id"] == instance.uuid and each["attachment_id"] != disk.attachment_id:
                cinder.API().attachment_delete(context, each["attachment_id"])


def end_copies(context: Any, instance: Any, *, is_evacuation: bool = False) -> None:
    import oslo_messaging
    from nova import exception, objects, rpc
    from nova.objects.base import NovaObjectSerializer

    unfinished = {"instance_uuid": instance.uuid, "migration_type": "live-migration", "source_compute": instance.host, "status": "running"}
    for migration in objects.MigrationList.get_by_filters(context, unfinished):
        host = migration.dest_compute
        service = objects.Service.get_by_compute_host(context, host)
        # One that is forced down was fenced, or has only lost its disks in Ceph.
        if "cut off" in (service.disabled_reason or "") and has_other_volumes(context, instance):
            raise exception.MigrationError(reason=f"it may run on {host}, which still reaches one of its volumes")
        if not service.forced_down:
            # Nova's own client wouldn't wait for the end.
            target = oslo_messaging.Target(topic="compute", server=host, version="6.0")
            call = rpc.get_client(target, serializer=NovaObjectSerializer()).call
            if has_local_disks(context, instance) and runs(call, context, instance):
                raise exception.MigrationError(reason=f"it runs on {host}, which has newer disks")
            call(context, "rollback_live_migration_at_destination", instance=instance, destroy_disks=False, migrate_data=None)
            log().warning("Ended the copy of server %s that its live migration had left on %s", instance.uuid, host)
        if is_evacuation:
            forget_attachments(context, instance)
        migration.status = "error"
        migration.save()


def guard(manager: Any) -> None:
    import shutil
    from pathlib import Path

    import oslo_messaging
    from nova import conf, exception
    from nova.compute import power_state

    rebuild, initialize, clean_up = manager._do_rebuild_instance, manager._init_instance, manager._destroy_evacuated_instances

    def rebuild_once(context: Any, instance: Any, *more: Any, **arguments: Any) -> Any:
        if instance.host != manager.host:
            end_copies(context.elevated(), instance, is_evacuation=True)
        return rebuild(context, instance, *more, **arguments)

    def initialize_once(context: Any, instance: Any) -> None:
        try:
            if instance.host == manager.host and manager._get_power_state(instance) not in (power_state.RUNNING, power_state.PAUSED):
                end_copies(context, instance)
        except (exception.NovaException, oslo_messaging.MessagingException):
            log().exception("Server %s is not started here: its live migration may have left it running elsewhere", instance.uuid)
            manager._set_instance_obj_error_state(instance, clean_task_state=True)
        else:
            initialize(context, instance)

    def clean_up_folders(context: Any, node_cache: Any) -> Any:
        """Nova cleans up only after servers that libvirt still has. With its old folder, a server couldn't migrate back."""
        evacuated = clean_up(context, node_cache)
        for uuid in evacuated if conf.CONF.libvirt.images_type == "rbd" else ():
            if (folder := Path(conf.CONF.instances_path, uuid)).exists():
                shutil.rmtree(folder)
        return evacuated

    manager._do_rebuild_instance, manager._init_instance = rebuild_once, initialize_once
    manager._destroy_evacuated_instances = clean_up_folders


@after_import("nova.service")
def guard_at_start(service: Any) -> None:
    start = service.Service.start

    def start_guarded(self: Any) -> None:
        guard(self.manager)
        start(self)

    service.Service.start = start_guarded
