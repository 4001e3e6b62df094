#!/usr/bin/python3
"""Put the new servers whose ids are on standard input into ERROR, as Nova's conductor does if it finds no host."""

import sys
from typing import Any

import nova.monkey_patch  # noqa: F401
from nova import config, context, exception, objects

objects.register_all()

from nova.compute import utils  # noqa: E402
from nova.conductor import manager  # noqa: E402

LOST = exception.NovaException("The request was lost when a host of the cloud failed. Delete this server, and create it again.")


def in_any_cell(admin: Any, uuid: str) -> tuple[Any, Any]:
    for cell in objects.CellMappingList.get_all(admin):
        with context.target_cell(admin, cell) as there:
            for server in objects.InstanceList.get_by_filters(there, {"uuid": uuid, "deleted": False}):
                return cell, server
    return None, None


def mappings(admin: Any, request: Any) -> list[Any]:
    """Copy a request's disks: Nova saves only the fields that were set since it loaded them."""
    fields = [{name: getattr(each, name) for name in each.fields if name in each} for each in request.block_device_mappings]
    return [objects.BlockDeviceMapping(admin, **each) for each in fields]


def fail(conductor: Any, admin: Any, uuid: str) -> None:
    try:
        request = objects.BuildRequest.get_by_instance_uuid(admin, uuid)
    except exception.BuildRequestNotFound:
        request = None
    cell, server = in_any_cell(admin, uuid)
    if server is None:
        if request is not None:
            conductor.report_client.delete_allocation_for_instance(admin, uuid, force=True)
            # With the mappings, deleting the server frees the volumes that it has reserved.
            conductor._bury_in_cell0(admin, None, LOST, [request], block_device_mapping=mappings(admin, request))
        return
    if request is not None:
        if not server.get_bdms():
            conductor._create_block_device_mapping(cell, server.flavor, uuid, mappings(admin, request))
        conductor._map_instance_to_cell(admin, server, cell)
        request.destroy()
    if server.vm_state == "building":
        task = server.task_state
        server.vm_state, server.task_state = "error", None
        server.save(expected_vm_state="building", expected_task_state=[task])
        utils.add_instance_fault_from_exc(server._context, server, LOST)


if __name__ == "__main__":
    config.parse_args(sys.argv, default_config_files=["/etc/nova/nova.conf"])
    tasks = manager.ComputeTaskManager()
    errors = []
    for line in sys.stdin:
        try:
            fail(tasks, context.get_admin_context(), line.strip())
        except Exception as error:
            errors.append(error)
    if errors:
        raise errors[0]
