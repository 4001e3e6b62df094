#!/usr/bin/python3
"""Start nova-compute, with two changes for servers (VMs) that are evacuated.

A request waits in RabbitMQ until its host is back. By then the server can be on another host. Nova would start it a second time with the
same disk, record it as stopped, or take its ports and volumes away. Such requests are dropped.

Nova boots every server that it evacuates, and then cuts the power of one that has to be stopped. Here that one doesn't boot.
"""

import logging
import sys

# First: it patches Python's threads.
from nova.cmd import compute

from nova import exception, rpc

LOG = logging.getLogger("nova.openstack_ha")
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
get_server = rpc.get_server


class Endpoint:
    """The manager as RabbitMQ's requests see it. Its calls to itself don't pass here: it stops an evacuated server before it owns it."""

    def __init__(self, manager):
        self._manager = manager

    def __getattr__(self, name: str):
        method = getattr(self._manager, name)

        def guarded(context, instance, **arguments):
            if arguments.get("recreate"):
                # Nova ignores the target state of a server in ERROR, as after an evacuation that found no room.
                instance.vm_state = arguments.get("target_state") or instance.vm_state
            elif self._has_left(context, instance):
                LOG.warning("Dropped %s of server %s, which has left this host", name, instance.uuid)
                return None
            return method(context, instance=instance, **arguments)

        return guarded if name in QUEUED else method

    def _has_left(self, context, instance) -> bool:
        try:
            return instance.get_by_uuid(context.elevated(), instance.uuid, expected_attrs=[]).host != self._manager.host
        except exception.InstanceNotFound:
            return True


def keep_stopped(manager) -> None:
    spawn = manager.driver.spawn

    def spawn_as_it_was(context, instance, *more, **arguments):
        if (instance.vm_state, instance.task_state) == ("stopped", "rebuild_spawning") and instance.host != manager.host:
            arguments["power_on"] = False
        return spawn(context, instance, *more, **arguments)

    manager.driver.spawn = spawn_as_it_was


def get_guarded_server(target, endpoints, serializer=None):
    manager, *others = endpoints
    keep_stopped(manager)
    return get_server(target, [Endpoint(manager), *others], serializer)


rpc.get_server = get_guarded_server
sys.exit(compute.main())
