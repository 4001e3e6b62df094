"""Which moves even out the hosts. Pure.

A host's load is two shares: of its memory, and of its processors. Each move lowers the sum of the loads' squares, so moves come to an end.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import islice
from math import dist, hypot

import failures
from model import MEMORY, SHARED, Cloud, Host, Server, claim, is_crowded

type Load = tuple[float, float]

WHAT = ("memory", "processors")
# Hosts whose shares differ by less are even. Chosen.
EVEN = 0.10
# Proxmox's: the cloud acts by itself if the idler host has this much less than the other, and a move has to gain a tenth.
UNEVEN = 0.30
GAIN = 0.10
# Chosen: more of either finds no better move.
SOURCES, DESTINATIONS = 5, 8


@dataclass(frozen=True)
class Move:
    server: Server
    source: str
    destination: str
    # An index of WHAT, and that share of source and destination.
    reason: int
    before: Load
    after: Load
    gain: float

    def is_urgent(self) -> bool:
        return self.before[1] < (1 - UNEVEN) * self.before[0]


class Loads:
    """`cores` has the processor time of each server. Without it, a server counts with all processors that it was given."""

    def __init__(self, cloud: Cloud, cores: Mapping[str, float] | None) -> None:
        self.cores = cores
        self.of: dict[str, Load] = {}
        for host in cloud.open:
            shares = [self.share(server, host) for server in cloud.on[host.name]]
            self.of[host.name] = (sum(each[0] for each in shares), sum(each[1] for each in shares))

    def share(self, server: Server, host: Host) -> Load:
        memory = server.amounts.get(MEMORY, 0) / max(1, host.total.get(MEMORY, 0))
        if self.cores is None:
            return memory, server.amounts.get(SHARED, 0) / max(1, host.total.get(SHARED, 0))
        return memory, self.cores.get(server.id, 0) / host.cores

    def spread(self) -> Load:
        """Between the busiest and the idlest host."""
        memory, processors = (max(each) - min(each) for each in zip(*self.of.values() or [(0, 0)], strict=True))
        return memory, processors


def is_movable(server: Server) -> bool:
    """Octavia places amphorae. Devices can't move, and pinned processors gain nothing."""
    return (
        (server.state, server.task, server.tied) == ("active", None, None)
        and not (server.project == "service" and server.name.startswith("amphora-"))
        and not (server.group and server.group.policy == "soft-affinity")
        and not server.cells
        and not any(name.startswith("PCI") for name in server.amounts)
    )


def move_of(loads: Loads, server: Server, source: Host, destination: Host) -> Move | None:
    """None unless it is worth it."""
    a, b = loads.of[source.name], loads.of[destination.name]
    leaves, arrives = loads.share(server, source), loads.share(server, destination)
    a2, b2 = (a[0] - leaves[0], a[1] - leaves[1]), (b[0] + arrives[0], b[1] + arrives[1])
    reason = int(a[1] - b[1] > a[0] - b[0])
    gap = dist(a, b)
    # A small server that only narrows the gap is worth it too.
    if a[reason] - b[reason] < EVEN or not leaves[reason] or dist(a2, b2) > gap - min(GAIN * gap, hypot(*leaves)):
        return None
    gain = sum(
        host.total.get(MEMORY, 0) * (hypot(*before) ** 2 - hypot(*after) ** 2)
        for host, before, after in ((source, a, a2), (destination, b, b2))
    )
    if gain <= 0:
        return None
    return Move(server, source.name, destination.name, reason, (a[reason], b[reason]), (a2[reason], b2[reason]), gain)


def takes(cloud: Cloud, host: Host, server: Server) -> bool:
    peers = cloud.peers_of(server, host.name)
    is_closer = server.group and server.group.policy == "soft-anti-affinity" and peers > cloud.peers_of(server, server.host or "")
    return host.name != server.host and not (is_closer or is_crowded(server, peers)) and claim(host, host.free, server) is not None


def candidates(cloud: Cloud, loads: Loads, resting: set[str]) -> Iterator[Move]:
    """The best first."""
    idlest = {}

    def from_host(source: Host) -> Iterator[Move | None]:
        for server in cloud.on[source.name]:
            if is_movable(server) and server.id not in resting:
                if server.rules not in idlest:
                    idlest[server.rules] = sorted(cloud.allowed(server.rules), key=lambda host: (sum(loads.of[host.name]), host.name))
                for destination in islice((host for host in idlest[server.rules] if takes(cloud, host, server)), DESTINATIONS):
                    yield move_of(loads, server, source, destination)

    least = [min(each) for each in zip(*loads.of.values(), strict=True)]
    busier = [host for host in cloud.open if any(own - lowest >= EVEN for own, lowest in zip(loads.of[host.name], least, strict=True))]
    busier.sort(key=lambda host: (-sum(loads.of[host.name]), host.name))
    found = (moves for host in busier if (moves := [move for move in from_host(host) if move]))
    while batch := [move for moves in islice(found, SOURCES) for move in moves]:
        yield from sorted(batch, key=lambda move: (-move.gain, move.server.id))


def keeps_reserve(cloud: Cloud, server: Server, host: str, cases: list[failures.Loss]) -> bool:
    return not failures.worsened(cloud, cloud.with_server(server, host), cases)


def moves(cloud: Cloud, cores: Mapping[str, float] | None, resting: set[str], cases: list[failures.Loss]) -> Iterator[tuple[Move, Cloud]]:
    """Each with the cloud after it. No server moves twice."""
    resting = set(resting)
    while True:
        possible = candidates(cloud, Loads(cloud, cores), resting)
        move = next((each for each in possible if keeps_reserve(cloud, each.server, each.destination, cases)), None)
        if not move:
            return
        cloud = cloud.with_server(move.server, move.destination)
        resting.add(move.server.id)
        yield move, cloud
