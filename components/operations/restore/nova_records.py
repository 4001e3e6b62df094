"""Apply the repairs on standard input to the records of Nova, and to the attachments. cli/operations/records/compare.ts describes them.

No request goes to a compute host, so no server (VM) notices it.
"""

import json
import sys
from typing import Any

import nova.monkey_patch  # noqa: F401
from nova import config, context, exception, objects

objects.register_all()

from nova import availability_zones  # noqa: E402
from nova.compute import power_state  # noqa: E402
from nova.network import neutron  # noqa: E402
from nova.scheduler import utils  # noqa: E402
from nova.scheduler.client import report  # noqa: E402
from nova.volume import cinder  # noqa: E402

Repair = dict[str, Any]


def mapping_of(server: Any, volume: str) -> Any:
    return next((each for each in server.get_bdms() if each.volume_id == volume), None)


def delete_attachments(admin: Any, repair: Repair) -> None:
    for attachment in repair["attachments"]:
        try:
            cinder.API().attachment_delete(admin, attachment)
        except exception.VolumeAttachmentNotFound:
            print(f"the attachment {attachment} was gone already")


def detach(admin: Any, server: Any, repair: Repair) -> None:
    # First, so that the server never gets a volume that Cinder calls available.
    if mapping := mapping_of(server, repair["volume"]):
        mapping.destroy()
    delete_attachments(admin, repair)


def attach(admin: Any, server: Any, repair: Repair) -> None:
    api, volume, device = cinder.API(), repair["volume"], f"/dev/{repair['device']}"
    # The new attachment comes first, so the volume is never free in between.
    attachment = api.attachment_create(admin, volume, server.uuid)["id"]
    delete_attachments(admin, repair)
    connection = api.attachment_update(admin, attachment, repair["connector"], device)["connection_info"]
    found = api.get(admin, volume)
    connection = {"serial": volume, **connection, **({"multiattach": True} if found.get("multiattach") else {})}
    known = mapping_of(server, volume)
    mapping = known or objects.BlockDeviceMapping(
        admin,
        delete_on_termination=False,
        destination_type="volume",
        device_type="disk",
        instance_uuid=server.uuid,
        source_type="volume",
        volume_id=volume,
        volume_size=found["size"],
    )
    mapping.attachment_id, mapping.connection_info = attachment, json.dumps(connection)
    mapping.device_name, mapping.disk_bus = device, repair["bus"]
    if known:
        mapping.save()
    else:
        mapping.create()
    api.attachment_complete(admin, attachment)


def host(admin: Any, server: Any, repair: Repair) -> None:
    (node,) = objects.ComputeNodeList.get_all_by_host(admin, repair["host"])
    placement = report.report_client_singleton()
    claim = {"consumer_generation": None, **placement.get_allocs_for_consumer(admin, server.uuid)}
    claim["allocations"] = {node.uuid: {"resources": utils.resources_from_flavor(server, server.flavor)}}
    if not placement.put_allocations(admin, server.uuid, claim | {"project_id": server.project_id, "user_id": server.user_id}):
        print(f"warning: Placement has no room for server {server.uuid} on {node.host}. Fix: migrate it, or others")
    neutron.API().setup_instance_network_on_host(admin, server, node.host)
    server.host, server.node, server.compute_id = node.host, node.hypervisor_hostname, node.id
    server.availability_zone = availability_zones.get_host_availability_zone(admin, node.host)
    server.save()


def state(_: Any, server: Any, repair: Repair) -> None:
    server.vm_state, server.task_state = repair["state"], None
    server.power_state = power_state.RUNNING if repair["state"] == "active" else power_state.SHUTDOWN
    server.save()


REPAIRS = {each.__name__: each for each in (attach, detach, host, state)}

config.parse_args([""], default_config_files=["/etc/nova/nova.conf"])
for wanted in json.load(sys.stdin):
    administrator = context.get_admin_context()
    REPAIRS[wanted["kind"]](administrator, objects.Instance.get_by_uuid(administrator, wanted["server"]), wanted)
