#!/usr/bin/python3
"""Start nova-compute, with five changes for servers (VMs) that move.

A request waits in RabbitMQ until its host is back. By then the server can be on another host. Nova would start it a second time with the
same disk, record it as stopped, or take its ports and volumes away. Such requests are dropped.

Nova boots every server that it evacuates, and then cuts the power of one that has to be stopped. Here that one doesn't boot.

A resize to a host that keeps disks in another way would give the server a new disk from its image. Here that host refuses it.

When a server gets another port, Nova forgets the MTU of its first ones, and its next live migration would end in ERROR. Here the destination asks Neutron.

A live migration whose source dies leaves no second copy: see live_copies.py.
"""

import json
import logging
import sys

# First: it patches Python's threads.
from nova.cmd import compute

import live_copies
from nova import exception, rpc, version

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


def refuse_other_disks(manager) -> None:
    prepare = manager._prep_resize

    def prepare_if_alike(context, image, instance, *more, **arguments):
        with open("/etc/nova/disks-by-host.json", encoding="utf-8") as file:
            disks = json.load(file)
        if disks.get(instance.host) != disks.get(manager.host) and not live_copies.only_volumes(context, instance):
            # Nova tries its next choice, or leaves the server as it is.
            raise exception.InstanceFaultRollback(exception.MigrationPreCheckError(reason="the new host keeps disks in another way"))
        return prepare(context, image, instance, *more, **arguments)

    manager._prep_resize = prepare_if_alike


def recall_mtus(manager) -> None:
    check = manager.driver.check_can_live_migrate_destination

    def check_with_mtus(context, instance, *more, **arguments):
        if not all(port["network"].get_meta("mtu") for port in instance.get_network_info()):
            try:
                manager.network_api.get_instance_nw_info(context, instance)
            except Exception as error:
                # After any other error, Nova would put the server into ERROR.
                raise exception.MigrationPreCheckError(reason=f"cannot read the server's ports from Neutron: {error}") from error
        return check(context, instance, *more, **arguments)

    manager.driver.check_can_live_migrate_destination = check_with_mtus


def get_guarded_server(target, endpoints, serializer=None):
    manager, *others = endpoints
    keep_stopped(manager)
    refuse_other_disks(manager)
    recall_mtus(manager)
    return get_server(target, [Endpoint(manager), *others], serializer)


# Nova 33, of 2026.1, needs no help with that.
if int(version.version_string().split(".")[0]) < 33:
    import ceph_snapshots

    ceph_snapshots.install()
live_copies.install()
rpc.get_server = get_guarded_server
sys.exit(compute.main())
