"""Where the servers of lost hosts go, and which of them stay down. The report, the reserve and instance HA all ask here. Pure."""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from itertools import combinations
from math import comb

from model import MEMORY, PINNED, SHARED, Amounts, Cloud, Host, Server, claim, is_crowded, less

type Loss = frozenset[str]

# Chosen: so many take a tenth of a second.
MOST_LOSSES = 500


def rank(server: Server) -> tuple[int, bool]:
    return server.priority, server.state != "stopped"


def by_memory(server: Server) -> tuple[float, float, str]:
    return server.amounts.get(MEMORY, 0), server.amounts.get(SHARED, 0) + server.amounts.get(PINNED, 0), server.id


def by_processors(server: Server) -> tuple[float, float, str]:
    memory, processors, id = by_memory(server)
    return processors, memory, id


class Plan:
    """Places the servers in their order, each on the emptiest host or, if `tight`, on the fullest that has room."""

    def __init__(self, cloud: Cloud, lost: Loss, servers: Iterable[Server], tight: bool) -> None:
        self.cloud, self.lost = cloud, lost
        self.moves: dict[str, str] = {}
        # Of the hosts that get servers.
        self.free: dict[str, Amounts] = {}
        self.peers: Counter[tuple[int, str]] = Counter()
        left = [server for server in servers if not self.place(server, tight)]
        # The first would fit with more room. The others have no host that their rules allow.
        self.short = [server for server in left if self.has_other_host(server)]
        self.barred = [server for server in left if server not in self.short]

    def peers_of(self, server: Server, host: Host) -> int:
        return self.cloud.peers_of(server, host.name) + self.peers[server.group.id, host.name] if server.group else 0

    def place(self, server: Server, tight: bool) -> bool:
        best: tuple[tuple[int, float], Host, Amounts] | None = None
        memory = server.amounts.get(MEMORY, 0)
        spreads = bool(server.group and server.group.policy == "soft-anti-affinity" and not tight)
        for host in self.cloud.allowed(server.rules):
            at_first = host.free.get(MEMORY, 0)
            # No later host has more.
            if at_first < memory or (best and not tight and best[0] >= (0, at_first)):
                break
            free, peers = self.free.get(host.name, host.free), self.peers_of(server, host)
            score = (-peers if spreads else 0, -free.get(MEMORY, 0) if tight else free.get(MEMORY, 0))
            if host.name in self.lost or (best and score <= best[0]) or is_crowded(server, peers):
                continue
            if (taken := claim(host, free, server)) is not None:
                best = (score, host, taken)
        if best:
            _, host, taken = best
            self.moves[server.id] = host.name
            self.free[host.name] = less(self.free.get(host.name, host.free), taken)
            if server.group:
                self.peers[server.group.id, host.name] += 1
        return best is not None

    def has_other_host(self, server: Server) -> bool:
        return any(
            host.name not in self.lost
            and not is_crowded(server, self.peers_of(server, host))
            and all(host.total.get(name) for name in server.amounts)
            for host in self.cloud.allowed(server.rules)
        )


def plan(cloud: Cloud, lost: Loss, servers: Sequence[Server]) -> Plan:
    """The first of a few ways to pack that leaves no server short. If all do, the one that keeps most of the highest priority."""
    ways: list[tuple[Callable[[Server], tuple[object, ...]], bool]] = [
        (by_memory, False),
        (by_memory, True),
        (by_processors, True),
        (lambda server: (rank(server), by_memory(server)), True),
        (lambda server: (rank(server), -by_memory(server)[0], server.id), True),
    ]
    attempts = []
    for key, tight in ways:
        attempts.append(Plan(cloud, lost, sorted(servers, key=key, reverse=True), tight))
        if not attempts[-1].short:
            return attempts[-1]
    return min(attempts, key=lambda each: sorted(map(rank, each.short), reverse=True))


def restart(cloud: Cloud, lost: Loss) -> Plan:
    """As instance HA would, if these hosts died now."""
    return plan(cloud, lost, [server for name in lost for server in cloud.on[name] if not (server.tied or server.waits)])


def reserved(cloud: Cloud, lost: Loss) -> Plan:
    """Also for the servers that would wait today: their owners can change that at any time."""
    return plan(cloud, lost, [server for name in lost for server in cloud.on[name] if not server.tied])


def losses(cloud: Cloud, spare: int, rooms: Iterable[Iterable[str]]) -> list[Loss]:
    """What the reserve is for. If there are too many sets of hosts, each host with the largest others."""
    if not spare:
        return []
    known = {host.name for host in cloud.open} | {name for name in cloud.on if name}
    by_size = sorted(known, key=lambda name: (-cloud.hosts[name].total.get(MEMORY, 0), cloud.hosts[name].free.get(MEMORY, 0), name))
    spare = min(spare, max(1, len(known) - 1))
    if comb(len(known), spare) <= MOST_LOSSES:
        sets = [frozenset(each) for each in combinations(by_size, spare)]
    else:
        sets = [frozenset([name, *[other for other in by_size[:spare] if other != name][: spare - 1]]) for name in by_size]
    return list(dict.fromkeys([*(frozenset(room) & known for room in rooms), *sets]))


def shortage(cloud: Cloud, lost: Loss) -> tuple[int, float]:
    short = reserved(cloud, lost).short
    return len(short), sum(server.amounts.get(MEMORY, 0) for server in short)


def worsened(before: Cloud, after: Cloud, cases: Iterable[Loss]) -> Loss | None:
    """A loss that leaves more without room than it did. So a full group of hosts doesn't close the others."""
    for lost in cases:
        if (now := shortage(after, lost))[0] and any(a > b for a, b in zip(now, shortage(before, lost), strict=True)):
            return lost
    return None


def slots(host: Host, free: Amounts, server: Server) -> int:
    """How many such servers fit there."""
    if not server.cells:
        return min(int(free[name] // amount) for name, amount in server.amounts.items()) if claim(host, free, server) else 0
    count = 0
    while (taken := claim(host, free, server)) is not None:
        free, count = less(free, taken), count + 1
    return count


def more(cloud: Cloud, server: Server, plans: Iterable[Plan]) -> int:
    """How many such servers fit now, and after each of these losses. It doesn't matter where they begin, because they are alike."""
    each = {host.name: slots(host, host.free, server) for host in cloud.allowed(server.rules)}
    everywhere = sum(each.values())
    counts = [sum(count for name, count in each.items() if not cloud.hosts[name].closed)]
    for after in plans:
        if len(each) > len(after.lost & each.keys()):
            gone = sum(each.get(name, 0) for name in after.lost)
            taken = sum(each[name] - slots(cloud.hosts[name], free, server) for name, free in after.free.items() if each.get(name))
            counts.append(everywhere - gone - taken)
    return min(counts)
