#!/usr/bin/python3
"""Let the servers whose ids are on standard input hold room in Placement only on their own hosts.

During a migration, the server's allocations are on the destination, and the migration holds those on the source. Only the source ends that.
"""

import sys
from typing import Any

import nova.monkey_patch  # noqa: F401
from nova import config, context, objects

objects.register_all()

from nova.scheduler.client import report  # noqa: E402

Json = dict[str, Any]

# With generations of consumers, and the roots of providers.
VERSION = "1.28"


def read(placement: Any, path: str) -> Any:
    answer = placement.get(path, version=VERSION)
    answer.raise_for_status()
    return answer.json()


def nodes_of_providers(placement: Any, admin: Any) -> dict[str, tuple[str, str]]:
    """Without providers that hosts share."""
    nodes = {each.uuid: (each.host, each.hypervisor_hostname) for each in objects.ComputeNodeList.get_all(admin)}
    providers = read(placement, "/resource_providers")["resource_providers"]
    return {each["uuid"]: nodes[each["root_provider_uuid"]] for each in providers if each["root_provider_uuid"] in nodes}


def rightful(server: Any, migrations: list[Any], held: dict[str, Json], nodes: dict[str, tuple[str, str]]) -> Json:
    """The allocations that a server should have."""
    if server.deleted or not server.host:
        return {}
    home = (server.host, server.node)
    # The server's own would be those of the new flavor, after a resize on one host.
    stayed = [
        each.uuid
        for each in migrations
        if (each.source_compute, each.source_node) == home and each.old_instance_type_id in (None, server.instance_type_id)
    ]
    for consumer in (*stayed, server.uuid):
        allocations = held[consumer]["allocations"]
        if home in map(nodes.get, allocations):
            return {provider: each for provider, each in allocations.items() if nodes.get(provider, home) == home}
    return dict(held[server.uuid]["allocations"])


def free(placement: Any, admin: Any, uuid: str, nodes: dict[str, tuple[str, str]]) -> None:
    migrations = list(objects.MigrationList.get_by_filters(admin, {"instance_uuid": uuid}))
    held = {each: read(placement, f"/allocations/{each}") for each in (uuid, *(move.uuid for move in migrations))}
    # After the allocations: a move that begins later changes their generation, and Placement then refuses this request.
    server = objects.Instance.get_by_uuid(admin, uuid, expected_attrs=[])
    if not server.deleted and (server.task_state or server.vm_state in ("error", "resized")):
        return
    wanted = {uuid: rightful(server, migrations, held, nodes)}
    request = {
        consumer: {
            "allocations": {provider: {"resources": each["resources"]} for provider, each in wanted.get(consumer, {}).items()},
            "consumer_generation": found.get("consumer_generation"),
            "project_id": found.get("project_id", server.project_id),
            "user_id": found.get("user_id", server.user_id),
        }
        for consumer, found in held.items()
        if found["allocations"] or wanted.get(consumer)
    }
    if request:
        answer = placement.post("/allocations", request, version=VERSION)
        if answer.status_code == 409:
            print(f"the allocations of server {uuid} wait for the next run: {answer.json()['errors'][0]['detail']}")
        else:
            answer.raise_for_status()


def main() -> None:
    config.parse_args(sys.argv, default_config_files=["/etc/nova/nova.conf"])
    placement = report.report_client_singleton()
    nodes = nodes_of_providers(placement, context.get_admin_context())
    for line in sys.stdin:
        free(placement, context.get_admin_context(read_deleted="yes"), line.strip(), nodes)


if __name__ == "__main__":
    main()
