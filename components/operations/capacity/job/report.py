"""What `./cloud capacity` prints, and what `status` and the alerts say of it. Pure."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Any

import failures
import specs
from model import DISK, MEMORY, PINNED, SHARED, Cloud, Host, Server, broken_rule, claim, is_crowded, lacking
from specs import Json, Request

WHAT = {SHARED: "processors", PINNED: "dedicated processors", MEMORY: "memory"}
UNITS = {**WHAT, MEMORY: "MiB of memory", DISK: "GiB of disk"}
NO_ROOM = "no other host has room"


def some(names: list[str]) -> str:
    return ", ".join(names[:5]) + (f" and {len(names) - 5} more" if len(names) > 5 else "")


def totals(cloud: Cloud, cases: list[failures.Loss]) -> Iterator[Json]:
    names = {host.name for host in cloud.open}
    for kind, what in WHAT.items():
        if total := sum(host.total.get(kind, 0) for host in cloud.open):
            reserve = max((sum(cloud.hosts[name].total.get(kind, 0) for name in lost & names) for lost in cases), default=0)
            used = total - sum(host.free.get(kind, 0) for host in cloud.open)
            # Nothing can be kept of what only the lost hosts have.
            yield {"what": what, "total": int(total), "used": int(used), "reserve": int(reserve) if reserve < total else 0}


def loss(cloud: Cloud, kind: str, name: str, hosts: list[str]) -> Json:
    lost = frozenset(hosts)
    plan = failures.restart(cloud, lost)
    servers = [server for each in sorted(lost) for server in cloud.on[each]]
    down = [
        *((server, NO_ROOM) for server in plan.short),
        *((server, "its zone, flavor or group allows no other host") for server in plan.barred),
        *((server, why) for server in servers if (why := server.tied or server.waits)),
    ]
    listed = [{"id": each.id, "name": each.name, "project": each.project, "why": why, "lacksRoom": why == NO_ROOM} for each, why in down]
    return {"kind": kind, "name": name, "hosts": sorted(lost), "servers": len(servers), "down": listed}


def all_losses(cloud: Cloud, config: Json) -> list[Json]:
    """Of the cloud as it is now, with the hosts that are away."""
    sets = [sorted(each) for each in failures.losses(cloud, config["spare_hosts"], []) if len(each) > 1]
    return [
        *(loss(cloud, "host", name, [name]) for name in sorted(cloud.hosts)),
        *(loss(cloud, "hosts", " and ".join(each), each) for each in sets),
        *(loss(cloud, "domain", name, hosts) for name, hosts in sorted(config["domains"].items())),
    ]


def report(cloud: Cloud, flavors: list[Server], config: Json) -> Json:
    patient = cloud.waiting()
    cases = failures.losses(patient, config["spare_hosts"], config["rooms"])
    plans = [failures.reserved(patient, lost) for lost in cases]
    return {
        "resources": list(totals(patient, cases)),
        "flavors": [{"name": each.id, "more": failures.more(patient, each, plans)} for each in flavors],
        "closedHosts": [{"name": name, "why": host.closed} for name, host in sorted(cloud.hosts.items()) if host.closed],
        "losses": all_losses(cloud, config),
    }


def notices(cloud: Cloud, config: Json) -> Iterator[tuple[Any, ...]]:
    """A function of scripts/lib/notices.sh, and its arguments."""
    patient = cloud.waiting()
    for each in totals(patient, failures.losses(patient, config["spare_hosts"], config["rooms"])):
        yield "capacity", f"{each['what']} for servers", each["used"], each["total"] - each["reserve"], "add compute hosts"
    for host in cloud.open:
        for kind in (MEMORY, SHARED):
            if total := host.total.get(kind):
                yield "metric", f'host_free_ratio{{name="{host.name}",what="{WHAT[kind]}"}}', f"{max(0, host.free[kind] / total):.4f}"
    short = [
        (each["name"], count)
        for each in all_losses(cloud, config)
        if (each["kind"] != "domain" or config["rooms"]) and (count := sum(server["lacksRoom"] for server in each["down"]))
    ]
    if short:
        most = max(count for _, count in short)
        text = f"after the loss of {some([name for name, _ in short])}, no host has room for up to {most} of the servers"
        if config["spare_hosts"]:
            yield "attention", "reserve", f"{text}. Fix: see ./cloud capacity, then add a compute host or delete servers"
        else:
            yield "inform", f"The cloud keeps no reserve: {text}. See ./cloud capacity."


def obstacle(cloud: Cloud, host: Host, server: Server) -> tuple[str, float | None] | None:
    """Why a host doesn't take it. For a resource, also how much the host can give."""
    if host.closed:
        return f"ComputeFilter: {host.closed}", None
    if rule := broken_rule(host, server.rules):
        return rule, None
    if name := lacking(host, host.free, server):
        free = host.free.get(name, 0)
        who = "PciPassthroughFilter" if name.startswith("PCI") else name
        return f"{who}: needs {server.amounts[name]:.0f} {UNITS.get(name, name)}", max(0, min(free, host.largest.get(name, free)))
    if claim(host, host.free, server) is None:
        return "NUMATopologyFilter: no NUMA node has its dedicated processors and pages", None
    if (group := server.group) and is_crowded(server, cloud.peers_of(server, host.name)):
        return f"ServerGroupAntiAffinityFilter: a server of the group {group.name} is there", None
    if group and group.policy == "affinity":
        together = {name for (id, name), count in cloud.peers.items() if id == group.id and count}
        if together and host.name not in together:
            return f"ServerGroupAffinityFilter: the group {group.name} is on another host", None
    return None


def why(cloud: Cloud, request: Request, config: Json) -> Json:
    """What each host would say today to the same request. For a server that has a host, to its move."""
    placed = cloud.servers.get(request.server.id)
    patient = cloud.waiting()
    cases = [] if placed else failures.losses(patient, config["spare_hosts"], config["rooms"])
    hosts: defaultdict[str | None, list[str]] = defaultdict(list)
    offers: defaultdict[str, list[float]] = defaultdict(list)
    for name, host in sorted(cloud.hosts.items()):
        if placed and placed.host == name:
            continue
        reason, offer = obstacle(cloud, host, placed or request.server) or (None, None)
        # One host that takes it is the answer, and each look at the reserve is slow in a large cloud.
        if not reason and None not in hosts:
            after = patient.with_server(specs.on_host(request, name, host.disks), name)
            if lost := failures.worsened(patient, after, cases):
                reason = "capacity.spareHosts: the room is kept for a failure"
                cases.sort(key=lambda each: each != lost)
        hosts[reason].append(name)
        if reason and offer is not None:
            offers[reason].append(offer)
    reasons = [
        {"hosts": names, "why": f"{reason}, and gets at most {max(offers[reason]):.0f}" if reason in offers else reason}
        for reason, names in hosts.items()
        if reason
    ]
    server = request.server
    return {"id": server.id, "name": server.name, "project": server.project, "reasons": reasons, "fitsOn": hosts[None][:1]}
