"""Compute hosts and servers as Nova's scheduler sees them, and whether a server may go to a host. Pure."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from itertools import permutations

# By Placement's resource class. A kind of PCI device is "PCI VENDOR:PRODUCT", and a part of a NUMA node "NUMA NODE WHAT".
type Amounts = Mapping[str, float]

MEMORY, SHARED, PINNED, DISK = "MEMORY_MB", "VCPU", "PCPU", "DISK_GB"
NUMA = "NUMA"


@dataclass(frozen=True)
class Rules:
    """What a server asks of a host besides room."""

    zone: str | None = None
    required: frozenset[str] = frozenset()
    forbidden: frozenset[str] = frozenset()
    # Extra specs that a host's aggregates have to match.
    properties: frozenset[tuple[str, str]] = frozenset()
    # A host that keeps disks in another way would give it a new one.
    disks: str | None = None


@dataclass(frozen=True)
class Cell:
    """A server's NUMA node."""

    memory: int
    pinned: int
    # KiB, "small", "large" or "any".
    pages: int | str


@dataclass(frozen=True)
class Group:
    id: int
    name: str
    policy: str
    most: int = 1


@dataclass(frozen=True)
class Server:
    id: str
    amounts: Amounts
    rules: Rules = Rules()
    cells: tuple[Cell, ...] = ()
    group: Group | None = None
    host: str | None = None
    name: str = ""
    project: str = ""
    priority: int = 0
    state: str = "active"
    task: str | None = None
    # Why no other host can ever restart it, and why none would today.
    tied: str | None = None
    waits: str | None = None


@dataclass(frozen=True)
class Host:
    name: str
    total: Amounts
    free: Amounts
    # The most that one server may have.
    largest: Amounts = field(default_factory=dict)
    cores: float = 1
    zone: str | None = None
    traits: frozenset[str] = frozenset()
    # An exclusive group's hosts take only servers that ask for these traits.
    demands: frozenset[str] = frozenset()
    properties: Mapping[str, frozenset[str]] = field(default_factory=dict)
    disks: str | None = None
    # By NUMA node: its sizes of pages in KiB, from the smallest.
    nodes: Mapping[int, tuple[int, ...]] = field(default_factory=dict)
    # Why it gets no servers now, and whether the cloud itself will bring it back.
    closed: str | None = None
    returns: bool = False


def matches(values: Iterable[str], wanted: str) -> bool:
    """Nova's operators for extra specs."""
    operator, *words = wanted.split() or [""]
    for value in values:
        if operator in ("=", "==", "!=", ">=", "<=") and words:
            try:
                a, b = float(value), float(words[0])
            except ValueError:
                continue
            if {"=": a >= b, "==": a == b, "!=": a != b, ">=": a >= b, "<=": a <= b}[operator]:
                return True
            continue
        first = words[0] if words else ""
        tests = {
            "<or>": value in words[::2],
            "<in>": first in value,
            "<all-in>": all(each in value for each in words),
            **{"s==": value == first, "s!=": value != first, "s<": value < first},
            **{"s<=": value <= first, "s>": value > first, "s>=": value >= first},
        }
        if tests.get(operator, value == wanted):
            return True
    return False


def broken_rule(host: Host, rules: Rules) -> str | None:
    """Begins with what Nova's log and manual call it."""
    if rules.zone and rules.zone != host.zone:
        return f"availability zone: not in {rules.zone}"
    if missing := rules.required - host.traits:
        return f"traits: no {', '.join(sorted(missing))}"
    if unwanted := rules.forbidden & host.traits:
        return f"traits: {', '.join(sorted(unwanted))} is forbidden"
    if missing := host.demands - rules.required:
        return f"isolated aggregate: only for flavors that require {', '.join(sorted(missing))}"
    for key, wanted in sorted(rules.properties):
        if not matches(host.properties.get(key, ()), wanted):
            return f"AggregateInstanceExtraSpecsFilter: no {key}={wanted}"
    if rules.disks and rules.disks != host.disks:
        return f"disks: not in {rules.disks}"
    return None


def lacking(host: Host, free: Amounts, server: Server) -> str | None:
    """The first resource that is short, NUMA nodes aside."""
    for name, amount in server.amounts.items():
        if amount > free.get(name, 0) or amount > host.largest.get(name, amount):
            return name
    return None


def in_node(host: Host, free: Amounts, node: int, cell: Cell) -> Amounts | None:
    small, *large = host.nodes[node]
    sizes = {"small": [small], "large": large[::-1], "any": [*large[::-1], small]}
    pinned = f"{NUMA} {node} pinned"
    for size in [cell.pages] if isinstance(cell.pages, int) else sizes.get(cell.pages, []):
        pages = f"{NUMA} {node} {size}"
        if 1024 * cell.memory % size == 0 and cell.memory <= free.get(pages, 0):
            return {pages: cell.memory, pinned: cell.pinned} if cell.pinned <= free.get(pinned, 0) else None
    return None


def claim(host: Host, free: Amounts, server: Server) -> Amounts | None:
    """What the server would take there. None if it doesn't fit."""
    if lacking(host, free, server):
        return None
    if not server.cells:
        return server.amounts
    # Nova spreads too.
    nodes = sorted(host.nodes, key=lambda node: -free.get(f"{NUMA} {node} pinned", 0))
    for chosen in permutations(nodes, len(server.cells)):
        parts = [in_node(host, free, node, cell) for node, cell in zip(chosen, server.cells, strict=True)]
        if all(parts):
            return {**server.amounts, **{name: amount for part in parts if part for name, amount in part.items()}}
    return None


def less(free: Amounts, taken: Amounts, times: int = 1) -> Amounts:
    return {**free, **{name: free.get(name, 0) - times * amount for name, amount in taken.items()}}


def is_crowded(server: Server, peers: int) -> bool:
    return bool(server.group and server.group.policy == "anti-affinity" and peers >= server.group.most)


class Cloud:
    """Never changes. With `patient`, a host that is only away for a while counts as open."""

    def __init__(self, hosts: Iterable[Host], servers: Iterable[Server], patient: bool = False) -> None:
        self.hosts = {host.name: host for host in hosts}
        self.servers = {server.id: server for server in servers}
        self.patient = patient
        offered = (host for host in self.hosts.values() if not host.closed or (patient and host.returns))
        self.open = sorted(offered, key=lambda host: (-host.free.get(MEMORY, 0), host.name))
        self.on: defaultdict[str | None, list[Server]] = defaultdict(list)
        for server in self.servers.values():
            self.on[server.host].append(server)
        self.peers = Counter((server.group.id, server.host) for server in self.servers.values() if server.group)
        self.by_rules: dict[Rules, list[Host]] = {}

    def allowed(self, rules: Rules) -> list[Host]:
        """With most free memory first."""
        if rules not in self.by_rules:
            self.by_rules[rules] = [host for host in self.open if not broken_rule(host, rules)]
        return self.by_rules[rules]

    def peers_of(self, server: Server, host: str) -> int:
        return self.peers[server.group.id, host] - (server.host == host) if server.group else 0

    def waiting(self) -> "Cloud":
        return Cloud(self.hosts.values(), self.servers.values(), patient=True)

    def with_server(self, server: Server, name: str) -> "Cloud":
        """It leaves the host that it had."""
        hosts = dict(self.hosts)
        if (before := self.servers.get(server.id)) and before.host:
            hosts[before.host] = replace(hosts[before.host], free=less(hosts[before.host].free, before.amounts, -1))
        host = hosts[name]
        hosts[name] = replace(host, free=less(host.free, claim(host, host.free, server) or server.amounts))
        return Cloud(hosts.values(), {**self.servers, server.id: replace(server, host=name)}.values(), self.patient)
