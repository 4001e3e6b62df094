"""Moves for the same evenness on seeded random loads: those of `./cloud balance`, and those of a plain greedy rule.

The rule moves the largest server from the busiest to the idlest host that doesn't make that one the busier. Unevenness is the
standard deviation of the hosts' loads.
"""

import importlib.util
from collections.abc import Mapping
from math import hypot
from pathlib import Path
from statistics import pstdev
from typing import Any

SPEC: Any = importlib.util.spec_from_file_location("clouds", Path(__file__).parents[1] / "test/unit/support/capacity.py")
clouds: Any = importlib.util.module_from_spec(SPEC)
SPEC.loader.exec_module(clouds)
balance = clouds.balance


def unevenness(cloud: Any, cores: Mapping[str, float]) -> float:
    return hypot(*(pstdev(each) for each in zip(*balance.Loads(cloud, cores).of.values(), strict=True)))


def greedy(cloud: Any, cores: Mapping[str, float]) -> list[float]:
    found = [unevenness(cloud, cores)]
    while True:
        loads = balance.Loads(cloud, cores)
        idlest, *_, busiest = sorted(cloud.open, key=lambda host: sum(loads.of[host.name]))
        gap = sum(loads.of[busiest.name]) - sum(loads.of[idlest.name])
        sizes = {each.id: sum(loads.share(each, busiest)) for each in cloud.on[busiest.name] if balance.is_movable(each)}
        fit = [id for id, size in sizes.items() if 2 * size <= gap and balance.takes(cloud, idlest, cloud.servers[id])]
        if not fit:
            return found
        cloud = cloud.with_server(cloud.servers[max(fit, key=lambda id: sizes[id])], idlest.name)
        found.append(unevenness(cloud, cores))


for hosts in (6, 24):
    moves = {"balance": 0, "greedy": 0}
    for seed in range(100, 130):
        cloud, cores = clouds.random_cloud(seed, hosts)
        own = [unevenness(cloud, cores), *(unevenness(after, cores) for _, after in balance.moves(cloud, cores, set(), []))]
        runs = {"balance": own, "greedy": greedy(cloud, cores)}
        both_reach = max(min(each) for each in runs.values())
        for name, steps in runs.items():
            moves[name] += next(i for i, each in enumerate(steps) if each <= both_reach)
    print(f"{hosts} hosts, 30 seeds: {moves}, {moves['balance'] / moves['greedy']:.2f}")
