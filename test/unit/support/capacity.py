"""Small clouds for components/operations/capacity/job. capacity.py CASE prints JSON."""

import json
import random
import sys
from dataclasses import replace
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).parents[3] / "components/operations/capacity/job"))

import balance  # noqa: E402
import failures  # noqa: E402
import report  # noqa: E402
import specs  # noqa: E402
from model import Cloud, Group, Host, Rules, Server  # noqa: E402

CONFIG = {"spare_hosts": 1, "rooms": [], "domains": {}, "aliases": {"gpu": "10de:1"}, "matches_properties": False}


def server(id, gib, cpus=1, **more):
    return Server(id, {"MEMORY_MB": 1024 * gib, "VCPU": cpus}, name=id, project="shop", **more)


def cloud_of(sizes, servers, **by_host):
    """Sizes are GiB by host."""
    totals = {name: {"MEMORY_MB": 1024 * gib, "VCPU": gib} for name, gib in sizes.items()}
    cloud = Cloud((Host(name, total, total, cores=total["VCPU"] / 4, **by_host.get(name, {})) for name, total in totals.items()), [])
    for host, each in servers:
        cloud = cloud.with_server(each, host)
    return cloud


def down(cloud, *lost):
    return {each["id"]: each["why"] for each in report.loss(cloud, "host", "", list(lost))["down"]}


def admits(cloud, new, host, spare=1, rooms=()):
    patient = cloud.waiting()
    return not failures.worsened(patient, patient.with_server(new, host), failures.losses(patient, spare, rooms))


def packing():
    """The emptiest host for the largest server would leave one down."""
    return down(cloud_of({"a": 10, "b": 6, "c": 4}, [("a", server("x", 4)), ("a", server("y", 3)), ("a", server("z", 3))]), "a")


def priority():
    own = [server("large", 4), server("first", 3, priority=1), server("off", 1, state="stopped"), server("last", 1, priority=-1)]
    return down(cloud_of({"a": 10, "b": 4}, [("a", each) for each in own]), "a")


def rules():
    apart = Group(1, "apart", "anti-affinity")
    servers = [(host, server(f"apart-{host}", 1, group=apart)) for host in "ab"]
    servers += [("a", server("zoned", 1, rules=Rules(zone="east"))), ("a", server("local", 1, tied="its disk is on its host"))]
    cloud = cloud_of({"a": 10, "b": 10}, servers, a={"zone": "east"})
    return {"down": down(cloud, "a"), "admits": admits(cloud, server("next", 1, rules=Rules(zone="east")), "a")}


def reserve():
    full = [(host, server(f"{host}{i}", 4)) for host in "abc" for i in range(2)]
    three = dict.fromkeys("abc", 12)
    away = {"closed": "down", "returns": True}
    pool = {"traits": frozenset("G"), "demands": frozenset("G")}
    gpus = [(host, server(host, 4, rules=Rules(required=frozenset("G")))) for host in "gh"]
    four = cloud_of(dict.fromkeys("abcd", 8), [(host, server(host, 4)) for host in "abcd"])
    return {
        "the last that fits": admits(cloud_of(three, full[:-1]), server("new", 4), "c"),
        "one more": admits(cloud_of(three, full), server("new", 4), "c"),
        "one that grows": admits(cloud_of(three, full), server("a0", 5), "a"),
        "one that shrinks": admits(cloud_of(three, full), server("a0", 2), "a"),
        "too large for the other host": admits(cloud_of({"a": 16, "b": 4}, []), server("new", 8), "a"),
        "on the only host": admits(cloud_of({"a": 16}, []), server("new", 8), "a"),
        "while a host reboots": admits(cloud_of(three, full[:4], c=away), server("new", 4), "a"),
        "while a person has disabled it": admits(cloud_of(three, full[:4], c={"closed": "disabled"}), server("new", 4), "a"),
        "beside a full group": admits(cloud_of({**three, "g": 4, "h": 4}, gpus, g=pool, h=pool), server("new", 4), "a"),
        "with one spare of four": admits(four, server("new", 4), "a"),
        "with two spare of four": admits(four, server("new", 4), "a", spare=2),
        "with two rooms": admits(four, server("new", 4), "a", rooms=["ab", "cd"]),
    }


def flavor():
    extra = {"hw:cpu_policy": "dedicated", "hw:numa_nodes": "2", "hw:mem_page_size": "1GB", "pci_passthrough:alias": "gpu:2"}
    made = specs.of_flavor(
        {"name": "f", "memory_mb": 4096, "vcpus": 4, "root_gb": 10, "ephemeral_gb": 0, "swap": 1, "extra_specs": extra}, CONFIG
    )
    return {"amounts": made.amounts, "cells": [vars(each) for each in made.cells]}


def screen():
    servers = [("a", server(f"web{i}", 4)) for i in range(3)] + [
        ("b", server("db", 8, waits="it has HA_Enabled=False")),
        ("c", server("x", 8)),
    ]
    cloud = cloud_of(dict.fromkeys("abcd", 12), servers, d={"closed": "disabled (fan)"})
    config = CONFIG | {"domains": {"rack1": ["a", "b"]}}
    asked = specs.Request(server("huge", 16), "shop", True, False)
    return {
        "report": report.report(cloud, [server("small", 1), server("large", 8)], config),
        "notices": [line for line in report.notices(cloud, config) if line[0] != "metric"],
        "why": report.why(cloud, asked, config)["reasons"],
    }


def random_cloud(seed, hosts=6):
    """The first hosts have most servers."""
    dice, names = random.Random(seed), [f"h{i}" for i in range(hosts)]
    cloud, cores = cloud_of(dict.fromkeys(names, 128), []), {}
    groups = [Group(i, "", "anti-affinity") for i in range(3)] + [None] * 12
    for i in range(12 * hosts):
        gib = dice.choice([1, 2, 2, 4, 4, 8, 16])
        new = server(f"s{i}", gib, max(1, gib // 2), group=dice.choice(groups), tied="its disk" if dice.random() < 0.1 else None)
        host = cloud.hosts[names[int(hosts * dice.random() ** 2)]]
        if balance.takes(cloud, host, new):
            cloud, cores[new.id] = cloud.with_server(new, host.name), new.amounts["VCPU"] * dice.random() * 0.6
    return cloud, cores


def balancing():
    faults, count = [], 0
    for seed in range(10):
        cloud, cores = random_cloud(seed)
        cases, resting = failures.losses(cloud, 1, []), {"s0", "s1", "s2"}
        after = cloud
        for move, after in balance.moves(cloud, cores, resting, cases):
            count += 1
            checks = {
                "moved one that has to stay": move.server.tied or move.server.id in resting,
                "overfilled a host": min(after.hosts[move.destination].free.values()) < 0,
                "broke a group": max(after.peers.values()) > 1,
                "used the reserve": failures.worsened(cloud, after, cases),
            }
            faults += [f"{seed}: {what}" for what, has in checks.items() if has]
        if max(balance.Loads(after, cores).spread()) > 0.25 or any(
            each.is_urgent() for each, _ in balance.moves(after, cores, resting, cases)
        ):
            faults.append(f"{seed}: still uneven")
    return {"faults": faults, "hasMoved": count > 20}


def returned():
    servers = [(f"h{i % 20}", server(f"s{i}", 2)) for i in range(400)]
    cloud = cloud_of({f"h{i}": 64 for i in range(21)}, servers)
    moves = [move for move, _ in balance.moves(cloud, None, set(), [])]
    paused = Cloud(cloud.hosts.values(), (replace(each, state="paused") for each in cloud.servers.values()))
    return {
        "to": sorted({each.destination for each in moves}),
        "moves": len(moves),
        "paused": len(list(balance.moves(paused, None, set(), []))),
    }


if __name__ == "__main__":
    print(json.dumps(globals()[sys.argv[1]]()))
