"""Four changes to nova-compute, for servers (VMs) that move.

A request waits in RabbitMQ until its host is back. By then the server can be on another host. Nova would start it a second time with the
same disk, record it as stopped, or take its ports and volumes away. Such requests are dropped.

Nova boots every server that it evacuates, and then cuts the power of one that has to be stopped. Here that one doesn't boot.

A resize to a host that keeps disks in another way would give the server a new disk from its image. Here that host refuses it.

When a server gets another port, Nova forgets the MTU of its first ones, and its next live migration would end in ERROR. Here the
destination asks Neutron.
"""

from typing import Any

from after_import import after_import
from live_copies import log, only_volumes

# Requests that Nova sends to a server's host without waiting for an answer.
QUEUED = {
    "attach_volume",
    "detach_interface",
    "detach_volume",
    "pause_instance",
    "reboot_instance",
    "rebuild_instance",
    "rescue_instance",
    "restore_instance",
    "resume_instance",
    "shelve_instance",
    "shelve_offload_instance",
    "start_instance",
    "stop_instance",
    "suspend_instance",
    "unpause_instance",
    "unrescue_instance",
}


class Endpoint:
    """The manager as RabbitMQ's requests see it. Its calls to itself don't pass here: it stops an evacuated server before it owns it."""

    def __init__(self, manager: Any) -> None:
        self._manager = manager

    def __getattr__(self, name: str) -> Any:
        method = getattr(self._manager, name)

        def guarded(context: Any, instance: Any, **arguments: Any) -> Any:
            if arguments.get("recreate"):
                # Nova ignores the target state of a server in ERROR, as after an evacuation that found no room.
                instance.vm_state = arguments.get("target_state") or instance.vm_state
            elif self._has_left(context, instance):
                log().warning("Dropped %s of server %s, which has left this host", name, instance.uuid)
                return None
            return method(context, instance=instance, **arguments)

        return guarded if name in QUEUED else method

    def _has_left(self, context: Any, instance: Any) -> bool:
        from nova import exception

        try:
            return bool(instance.get_by_uuid(context.elevated(), instance.uuid, expected_attrs=[]).host != self._manager.host)
        except exception.InstanceNotFound:
            return True


def keep_stopped(manager: Any) -> None:
    spawn = manager.driver.spawn

    def spawn_as_it_was(context: Any, instance: Any, *more: Any, **arguments: Any) -> Any:
        if (instance.vm_state, instance.task_state) == ("stopped", "rebuild_spawning") and instance.host != manager.host:
            arguments["power_on"] = False
        return spawn(context, instance, *more, **arguments)

    manager.driver.spawn = spawn_as_it_was


def refuse_other_disks(manager: Any) -> None:
    import json

    from nova import exception

    prepare = manager._prep_resize

    def prepare_if_alike(context: Any, image: Any, instance: Any, *more: Any, **arguments: Any) -> Any:
        with open("/etc/nova/disks-by-host.json", encoding="utf-8") as file:
            disks = json.load(file)
        if disks.get(instance.host) != disks.get(manager.host) and not only_volumes(context, instance):
            # Nova tries its next choice, or leaves the server as it is.
            raise exception.InstanceFaultRollback(exception.MigrationPreCheckError(reason="the new host keeps disks in another way"))
        return prepare(context, image, instance, *more, **arguments)

    manager._prep_resize = prepare_if_alike


def recall_mtus(manager: Any) -> None:
    from nova import exception

    check = manager.driver.check_can_live_migrate_destination

    def check_with_mtus(context: Any, instance: Any, *more: Any, **arguments: Any) -> Any:
        if not all(port["network"].get_meta("mtu") for port in instance.get_network_info()):
            try:
                manager.network_api.get_instance_nw_info(context, instance)
            except Exception as error:
                # After any other error, Nova would put the server into ERROR.
                raise exception.MigrationPreCheckError(reason=f"cannot read the server's ports from Neutron: {error}") from error
        return check(context, instance, *more, **arguments)

    manager.driver.check_can_live_migrate_destination = check_with_mtus


@after_import("nova.rpc")
def guard_requests(rpc: Any) -> None:
    get_server = rpc.get_server

    def get_guarded_server(target: Any, endpoints: Any, serializer: Any = None) -> Any:
        manager, *others = endpoints
        keep_stopped(manager)
        refuse_other_disks(manager)
        recall_mtus(manager)
        return get_server(target, [Endpoint(manager), *others], serializer)

    rpc.get_server = get_guarded_server
