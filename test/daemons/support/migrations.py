"""Servers whose moves have ended in several ways, with the records and the claims that Nova's own code makes.

migrations.py make    creates them
migrations.py show    prints the vCPUs that each server and its migrations hold on each host
"""

import json
import sys
import uuid
from collections import Counter

import nova.monkey_patch  # noqa: F401
from nova import config, context, objects

objects.register_all()

from nova.conductor.tasks import migrate  # noqa: E402
from nova.scheduler.client import report  # noqa: E402

config.parse_args([""], default_config_files=["/etc/nova/nova.conf"])
admin = context.get_admin_context(read_deleted="yes")
placement = report.report_client_singleton()
NODES = {name: str(uuid.uuid5(uuid.NAMESPACE_DNS, name)) for name in ("source", "target", "third")}
OWNER = {"project_id": "tenant", "user_id": "user"}


def claim(server, host, vcpus=1):
    request = {"allocations": {NODES[host]: {"resources": {"VCPU": vcpus}}}}
    assert placement.claim_resources(admin, server.uuid, request, *OWNER.values(), "1.36")


def move(server, kind, status, host, vcpus=1):
    ends = {"source_compute": server.host, "source_node": server.node, "dest_compute": host, "dest_node": host}
    migration = objects.Migration(admin, instance_uuid=server.uuid, migration_type=kind, status=status, old_instance_type_id=1, **ends)
    migration.dest_compute_id = 1
    migration.create()
    if kind != "evacuation":
        migrate.replace_allocation_with_migration(admin, server, migration)
    claim(server, host, vcpus)


def make_server(name, *moves, **finally_has):
    fields = {"host": "source", "node": "source", "vm_state": "active", "instance_type_id": 1, "compute_id": 1}
    server = objects.Instance(admin, uuid=str(uuid.uuid4()), display_name=name, **fields, **OWNER)
    server.create()
    claim(server, "source")
    for each in moves:
        move(server, *each)
    server.update({"progress": 1, **finally_has})
    server.node, server.compute_id = server.host, 1
    server.save()
    return server


def make():
    sizes = dict.fromkeys(("memory_mb", "memory_mb_used", "local_gb", "local_gb_used", "vcpus", "vcpus_used", "hypervisor_version"), 1)
    for name, node in NODES.items():
        objects.ComputeNode(admin, uuid=node, host=name, hypervisor_hostname=name, hypervisor_type="QEMU", cpu_info="", **sizes).create()
        placement.get_provider_tree_and_ensure_root(admin, node, name)
        placement.set_inventory_for_provider(admin, node, {"VCPU": {"total": 64}})
    dead, running = (("live-migration", status, "target") for status in ("error", "running"))
    make_server("rebooted", dead)
    make_server("never began", ("live-migration", "preparing", "target"))
    make_server("evacuated", dead, ("evacuation", "completed", "third"), host="third")
    make_server("arrived", running, host="target")
    make_server("resized in place", ("resize", "error", "source", 4))
    make_server("evacuated twice", ("evacuation", "error", "target"), ("evacuation", "completed", "third"), host="third")
    deleted = make_server("deleted", dead)
    placement.delete_allocation_for_instance(admin, deleted.uuid, force=True)
    deleted.destroy()
    make_server("moving", ("live-migration", "queued", "target"), task_state="migrating")
    make_server("unconfirmed", ("resize", "finished", "target"), host="target", vm_state="resized")
    make_server("may run on both", running)
    make_server("in error", dead, vm_state="error")
    make_server("source is still off", ("evacuation", "done", "third"), host="third")


def show():
    found = {}
    for server in objects.InstanceList.get_all(admin, expected_attrs=[]):
        held = Counter()
        for consumer in (server, *objects.MigrationList.get_by_filters(admin, {"instance_uuid": server.uuid})):
            allocations = placement.get_allocs_for_consumer(admin, consumer.uuid)["allocations"]
            prefix = "" if consumer is server else "migration on "
            held.update({prefix + name: allocations[node]["resources"]["VCPU"] for name, node in NODES.items() if node in allocations})
        found[server.display_name] = held
    return found


if sys.argv[1] == "make":
    make()
print(json.dumps(show()))
