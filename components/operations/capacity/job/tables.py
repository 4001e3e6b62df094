"""Reads hosts and servers from the databases of Nova and Placement, all of one moment. The APIs would need a call for each."""

import json
import re
from collections import defaultdict
from dataclasses import replace
from itertools import batched
from typing import Any

import pymysql
import specs
from model import NUMA, PINNED, SHARED, Amounts, Cloud, Group, Host, Server, less
from specs import Json, Request, data

PRIORITY = "ha_priority"
# Instance HA and updates disable a host so, and Nova one whose libvirt is gone.
FOR_A_WHILE = ("openstack-ha: ", "AUTO: ")

HOSTS = """SELECT node.uuid, service.host, service.disabled, service.disabled_reason,
    service.forced_down OR COALESCE(service.last_seen_up, service.created_at) < UTC_TIMESTAMP() - INTERVAL %s SECOND,
    node.numa_topology, node.pci_stats
  FROM nova.compute_nodes node JOIN nova.services service USING (host)
  WHERE node.deleted = 0 AND service.deleted = 0 AND topic = 'compute'"""
OFFERS = """SELECT root.uuid, class.name, (total - reserved) * allocation_ratio, max_unit, total - reserved FROM placement.inventories
  JOIN placement.resource_providers provider ON provider.id = resource_provider_id
  JOIN placement.resource_providers root ON root.id = provider.root_provider_id
  JOIN placement.resource_classes class ON class.id = resource_class_id"""
TRAITS = """SELECT root.uuid, GROUP_CONCAT(traits.name) FROM placement.resource_provider_traits
  JOIN placement.traits ON traits.id = trait_id
  JOIN placement.resource_providers provider ON provider.id = resource_provider_id
  JOIN placement.resource_providers root ON root.id = provider.root_provider_id GROUP BY root.uuid"""
AGGREGATES = "SELECT host, `key`, value FROM nova_api.aggregate_hosts JOIN nova_api.aggregate_metadata USING (aggregate_id)"
ALLOCATIONS = """SELECT consumer_id, root.uuid, GROUP_CONCAT(class.name, '=', used) FROM placement.allocations
  JOIN placement.resource_providers provider ON provider.id = resource_provider_id
  JOIN placement.resource_providers root ON root.id = provider.root_provider_id
  JOIN placement.resource_classes class ON class.id = resource_class_id GROUP BY consumer_id, root.uuid"""
SERVERS = "SELECT uuid, display_name, host, vm_state, task_state, updated_at FROM nova.instances WHERE deleted = 0"
WISHES = f"SELECT instance_uuid, `key`, value FROM nova.instance_metadata WHERE deleted = 0 AND `key` IN ('HA_Enabled', '{PRIORITY}')"
GROUPS = """SELECT instance_uuid, id, name, policy, rules FROM nova_api.instance_groups
  JOIN (SELECT group_id AS id, instance_uuid FROM nova_api.instance_group_member) AS members USING (id)
  JOIN (SELECT group_id AS id, policy, rules FROM nova_api.instance_group_policy) AS policies USING (id)"""
# While a server moves, its migration has its place on the former host.
MOVES = """SELECT uuid, instance_uuid FROM nova.migrations WHERE deleted = 0
  AND status NOT IN ('cancelled', 'completed', 'confirmed', 'done', 'error', 'failed', 'reverted')"""
PROJECTS = f"""SELECT id, project.name, GROUP_CONCAT(tag.name) FROM keystone.project
  LEFT JOIN keystone.project_tag tag ON project_id = id AND tag.name LIKE '{PRIORITY}=%%' GROUP BY id"""


def number(text: str | None) -> int | None:
    return int(text) if text and re.fullmatch(r"\s*[+-]?[0-9]{1,9}\s*", text) else None


def hardware(topology: str | None, devices: str | None) -> tuple[dict[int, tuple[int, ...]], dict[str, float]]:
    """The sizes of pages by NUMA node, and what is free of nodes and PCI devices."""
    nodes, free = {}, defaultdict[str, float](int)
    for cell in map(data, data(json.loads(topology or "{}")).get("cells", ())):
        pages = sorted(map(data, cell["mempages"]), key=lambda each: each["size_kb"])
        nodes[cell["id"]] = tuple(each["size_kb"] for each in pages) or (4,)
        free[f"{NUMA} {cell['id']} pinned"] = len(set(cell["pcpuset"]) - set(cell["pinned_cpus"]))
        free[f"{NUMA} {cell['id']} 4"] = cell["memory"] - cell["memory_usage"]
        for each in pages:
            free[f"{NUMA} {cell['id']} {each['size_kb']}"] = (
                (each["total"] - each["used"] - each.get("reserved", 0)) * each["size_kb"] // 1024
            )
    for pool in map(data, data(json.loads(devices or "{}")).get("objects", ())):
        free[f"PCI {pool['vendor_id']}:{pool['product_id']}"] += pool["count"]
    return nodes, free


class Records:
    """One connection. `requests` may outlive it: to parse them takes most of the time."""

    def __init__(self, config: Json, requests: dict[str, tuple[Any, Request]] | None = None) -> None:
        self.config, self.requests = config, {} if requests is None else requests
        seconds = 60 * config["time_factor"]
        self.connection = pymysql.connect(**config["database"], connect_timeout=seconds // 6, read_timeout=seconds, write_timeout=seconds)
        self.projects: dict[str, tuple[str, int]] = {}
        self.groups: dict[str, Group] = {}
        self.providers: dict[str, Host] = {}

    def rows(self, query: str, *values: object) -> Any:
        with self.connection.cursor() as cursor:
            cursor.execute(query, values)
            return cursor.fetchall()

    def hosts(self) -> dict[str, Host]:
        """By the id of its provider. Nothing is allocated yet."""
        total, largest = defaultdict[str, dict[str, float]](dict), defaultdict[str, dict[str, float]](dict)
        cores = defaultdict[str, float](int)
        for id, name, amount, most, physical in self.rows(OFFERS):
            total[id][name] = total[id].get(name, 0) + int(amount)
            largest[id][name] = max(largest[id].get(name, 0), most)
            cores[id] += physical if name in (SHARED, PINNED) else 0
        traits = {id: frozenset(names.split(",")) for id, names in self.rows(TRAITS)}
        properties = defaultdict[str, dict[str, frozenset[str]]](dict)
        for name, key, value in self.rows(AGGREGATES):
            properties[name][key] = properties[name].get(key, frozenset()) | {each.strip() for each in value.split(",")}
        hosts = {}
        for id, name, is_disabled, reason, is_down, topology, devices in self.rows(HOSTS, self.config["down_seconds"]):
            nodes, free = hardware(topology, devices)
            own = properties[name]
            demands = {key.removeprefix("trait:") for key, values in own.items() if key.startswith("trait:") and "required" in values}
            hosts[id] = Host(
                name,
                # A pool that is used up is still listed.
                total={**{kind: max(1, count) for kind, count in free.items() if kind.startswith("PCI")}, **total[id]},
                free={**free, **total[id]},
                largest=largest[id],
                cores=max(1, cores[id]),
                zone=min(own.get("availability_zone", {"nova"})),
                traits=traits.get(id, frozenset()),
                demands=frozenset(demands if self.config["isolates"] else ()),
                properties=own,
                disks=self.config["disks"].get(name),
                nodes=nodes,
                closed=f"disabled ({reason or 'no reason'})" if is_disabled else "down" if is_down else None,
                returns=name in self.config["active"] and (not is_disabled or (reason or "").startswith(FOR_A_WHILE)),
            )
        return hosts

    def refresh(self) -> None:
        self.providers = self.hosts()
        self.projects = {
            id: (name, max((number(tag.partition("=")[2]) or 0 for tag in (tags or "").split(",")), default=0))
            for id, name, tags in self.rows(PROJECTS)
        }
        self.groups = {
            server: Group(id, name, policy, int(json.loads(rules or "{}").get("max_server_per_host", 1)))
            for server, id, name, policy, rules in self.rows(GROUPS)
        }

    def fetch(self, versions: dict[str, Any]) -> None:
        """A request changes only together with its server."""
        stale = [id for id, version in versions.items() if id not in self.requests or self.requests[id][0] != version]
        for some in batched(stale, 1000, strict=False):
            for id, spec in self.rows("SELECT instance_uuid, spec FROM nova_api.request_specs WHERE instance_uuid IN %s", some):
                self.requests[id] = (versions[id], specs.of_request(id, json.loads(spec), self.config))

    def completed(self, request: Request, **changes: Any) -> Request:
        """With what the stored request lacks."""
        name, priority = self.projects.get(request.project, (request.project, 0))
        # An owner can only let others go first.
        priority = min(priority, changes.pop("priority", priority))
        server = replace(request.server, group=self.groups.get(request.server.id), project=name, priority=priority, **changes)
        return replace(request, server=server)

    def cloud(self) -> Cloud:
        self.connection.rollback()
        self.rows("START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY")
        self.refresh()
        hosts, moves = self.providers, dict(self.rows(MOVES))
        rows = {id: rest for id, *rest in self.rows(SERVERS)}
        wishes = defaultdict[str, dict[str, str]](dict)
        for id, key, value in self.rows(WISHES):
            wishes[id][key] = value
        places = defaultdict[str, list[tuple[bool, str, Amounts]]](list)
        for consumer, provider, text in self.rows(ALLOCATIONS):
            claimed = defaultdict[str, float](int)
            for name, _, used in (each.partition("=") for each in text.split(",")):
                claimed[name] += int(used)
            if provider in hosts:
                places[moves.get(consumer, consumer)].append((consumer in moves, provider, claimed))
        for id in self.requests.keys() - places.keys():
            del self.requests[id]
        self.fetch({id: rows[id][-1] if id in rows else None for id in places})
        free, servers = {id: host.free for id, host in hosts.items()}, []
        for id, found in places.items():
            name, at, state, task, _ = rows.get(id, (id, None, "building", "scheduling", None))
            # A server has two places during a move, and after an evacuation until its former host is back. The newer one counts.
            found.sort(key=lambda each: (each[0], (hosts[each[1]].name == at) == (task or "").startswith("rebuild")))
            for i, (_, provider, amounts) in enumerate(found):
                if i == 0 or not hosts[provider].closed:
                    free[provider] = less(free[provider], amounts)
            if id in self.requests:
                _, provider, amounts = found[0]
                servers.append(self.server(id, hosts[provider], amounts, wishes[id], name=name or id, state=state, task=task))
        return Cloud((replace(host, free=free[id]) for id, host in hosts.items()), servers)

    def server(self, id: str, host: Host, amounts: Amounts, wishes: dict[str, str], **known: Any) -> Server:
        request = self.requests[id][1]
        if wishes.get("HA_Enabled", "").lower() == "false":
            known["waits"] = "it has HA_Enabled=False"
        elif known["state"] not in ("active", "building", "error", "stopped"):
            known["waits"] = f"Nova evacuates no server that is {known['state']}"
        if (priority := number(wishes.get(PRIORITY))) is not None:
            known["priority"] = priority
        # Placement knows no devices.
        devices = {name: count for name, count in request.server.amounts.items() if name.startswith("PCI")}
        return specs.on_host(self.completed(request, amounts={**amounts, **devices}, **known), host.name, host.disks)

    def flavors(self) -> list[Server]:
        extra = defaultdict[int, Json](dict)
        for id, key, value in self.rows("SELECT flavor_id, `key`, value FROM nova_api.flavor_extra_specs"):
            extra[id][key] = value
        fields = ("name", "memory_mb", "vcpus", "root_gb", "ephemeral_gb", "swap")
        rows = self.rows(f"SELECT id, {', '.join(fields)} FROM nova_api.flavors WHERE NOT disabled ORDER BY memory_mb, vcpus, name")
        return [specs.of_flavor({**dict(zip(fields, row, strict=True)), "extra_specs": extra[id]}, self.config) for id, *row in rows]

    def named(self, name: str) -> list[Request]:
        """After `cloud`. A server that found no host is in the cell 0."""
        query = "SELECT uuid, display_name FROM {}.instances WHERE deleted = 0 AND %s IN (uuid, display_name)"
        found = dict(self.rows(f"{query.format('nova')} UNION ALL {query.format('nova_cell0')}", name, name))
        self.fetch(dict.fromkeys(found))
        return [self.completed(self.requests[id][1], name=each) for id, each in found.items() if id in self.requests]

    def may_use_reserve(self, spec: Json, user: str) -> bool:
        """A load balancer whose new amphora is refused ends in an error."""
        own = "SELECT 1 FROM keystone.{} WHERE domain_id = 'default' AND name = %s AND {} = %s"
        if (spec.get("scheduler_hints") or {}).get("use_reserve") and self.rows(own.format("local_user", "user_id"), "admin", user):
            return True
        return bool(self.rows(own.format("project", "id"), "service", spec["project_id"]))

    def lately_moved(self, seconds: int) -> set[str]:
        """Also those whose move has failed."""
        query = "SELECT instance_uuid FROM nova.migrations WHERE COALESCE(updated_at, created_at) > UTC_TIMESTAMP() - INTERVAL %s SECOND"
        return {id for (id,) in self.rows(query, seconds)}
