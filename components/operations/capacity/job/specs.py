"""What a flavor, or Nova's record of a request, asks for. Pure."""

import re
from collections import Counter
from dataclasses import dataclass, replace
from math import ceil
from typing import Any

from model import DISK, MEMORY, PINNED, SHARED, Cell, Rules, Server

type Json = dict[str, Any]

PAGES: dict[int | None, str] = {None: "small", -1: "small", -2: "large", -3: "any"}
THREADS = "HW_CPU_HYPERTHREADING"


@dataclass(frozen=True)
class Request:
    """A server that has no host yet."""

    server: Server
    project: str
    only_volumes: bool
    has_tpm: bool


def data(value: Json | None) -> Json:
    """Of one of Nova's stored objects."""
    return (value or {}).get("nova_object.data") or {}


def rules_of(extra: Json, image: Json, zone: str | None, config: Json) -> Rules:
    traits = {key.partition(":")[2]: value for key, value in extra.items() if re.match(r"trait[\w-]*:", key)}
    traits |= dict.fromkeys(image.get("traits_required") or [], "required")
    if policy := {"isolate": "forbidden", "require": "required"}.get(
        extra.get("hw:cpu_thread_policy") or image.get("hw_cpu_thread_policy", "")
    ):
        traits[THREADS] = policy
    scoped = {key.removeprefix("aggregate_instance_extra_specs:"): value for key, value in extra.items() if is_for_aggregates(key)}
    return Rules(
        zone=zone,
        required=frozenset(name for name, value in traits.items() if value == "required"),
        forbidden=frozenset(name for name, value in traits.items() if value == "forbidden"),
        properties=frozenset(scoped.items() if config["matches_properties"] else ()),
    )


def is_for_aggregates(key: str) -> bool:
    return ":" not in key or key.startswith("aggregate_instance_extra_specs:")


def amounts_of(flavor: Json, cells: tuple[Cell, ...], on_volume: bool, config: Json) -> dict[str, float]:
    extra, pinned = flavor["extra_specs"], sum(cell.pinned for cell in cells)
    emulator = bool(pinned and extra.get("hw:emulator_threads_policy") == "isolate")
    disk = flavor["ephemeral_gb"] + ceil((flavor["swap"] or 0) / 1024) + (0 if on_volume else flavor["root_gb"])
    amounts = {MEMORY: flavor["memory_mb"], SHARED: flavor["vcpus"] - pinned, PINNED: pinned + emulator, DISK: disk}
    asked: Counter[str] = Counter()
    for key, value in extra.items():
        if re.match(r"resources[\w-]*:", key) and value.isdigit():
            asked[key.partition(":")[2]] += int(value)
    for alias, _, count in (each.strip().partition(":") for each in extra.get("pci_passthrough:alias", "").split(",") if each):
        asked[f"PCI {config['aliases'].get(alias, alias)}"] += int(count) if count.isdigit() else 1
    return {name: amount for name, amount in (amounts | asked).items() if amount}


def page_size(text: str) -> int | str:
    found = re.fullmatch(r"(\d+)([KMG]?)i?B?", text)
    return int(found[1]) * 1024 ** max(0, " KMG".index(found[2] or " ") - 1) if found else text


def of_flavor(flavor: Json, config: Json) -> Server:
    """With an image that asks for nothing."""
    extra = flavor["extra_specs"]
    is_pinned = extra.get("hw:cpu_policy") == "dedicated" or "resources:PCPU" in extra
    nodes = extra.get("hw:numa_nodes", "")
    count = int(nodes) if nodes.isdigit() else int(is_pinned or "hw:mem_page_size" in extra)
    pages = page_size(extra.get("hw:mem_page_size", "small"))
    cells = tuple(Cell(flavor["memory_mb"] // count, is_pinned * flavor["vcpus"] // count, pages) for _ in range(count))
    return Server(flavor["name"], amounts_of(flavor, cells, False, config), rules_of(extra, {}, None, config), cells)


def of_request(id: str, stored: Json, config: Json) -> Request:
    spec = data(stored)
    flavor, image = data(spec["flavor"]), data(data(spec.get("image")).get("properties"))
    flavor = flavor | {"extra_specs": flavor.get("extra_specs") or {}}
    cells = tuple(
        Cell(cell["memory"], len(cell.get("pcpuset") or ()), PAGES.get(cell.get("pagesize")) or cell["pagesize"])
        for cell in map(data, data(spec.get("numa_topology")).get("cells", ()))
    )
    on_volume = bool(spec.get("is_bfv"))
    rules = rules_of(flavor["extra_specs"], image, spec.get("availability_zone"), config)
    return Request(
        Server(id, amounts_of(flavor, cells, on_volume, config), rules, cells),
        spec["project_id"],
        on_volume and not flavor["ephemeral_gb"],
        "hw:tpm_version" in flavor["extra_specs"] or bool(image.get("hw_tpm_version")),
    )


def on_host(request: Request, host: str, disks: str | None) -> Server:
    """What follows from the way in which that host keeps disks."""
    server = replace(request.server, host=host)
    if request.has_tpm:
        return replace(server, tied="Nova evacuates no server with a TPM")
    if server.group and server.group.policy == "affinity":
        return replace(server, tied=f"its group {server.group.name} has the policy affinity")
    if request.only_volumes:
        return server
    if not (disks or "").startswith("rbd:"):
        return replace(server, tied="its disk is on its host")
    return replace(server, rules=replace(server.rules, disks=disks))
