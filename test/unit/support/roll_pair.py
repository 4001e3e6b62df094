"""roll_pair.py ACTIVE STANDBY [ACCEPTS]: roll.py's order for a pair whose heartbeats return after so many seconds.

Octavia refuses failovers for ACCEPTS seconds. The clock is simulated.
"""

import sys
from datetime import datetime
from types import SimpleNamespace
from unittest.mock import MagicMock, patch

OLD, SINCE, NEW = (datetime.fromisoformat(f"2027-01-0{day}") for day in (1, 2, 3))
IMPORTS = [
    "balancers",
    "keystoneauth1",
    "octavia.amphorae.driver_exceptions.exceptions",
    "octavia.amphorae.drivers.haproxy.exceptions",
    "octavia.common",
    "octavia.db",
]


class Pair:
    def __init__(self, active: int, standby: int, accepts: int = 0) -> None:
        self.now, self.requests, self.accepts = 0, 0, accepts
        self.present = {"active": (OLD, active), "standby": (OLD, standby)}

    def monotonic(self) -> int:
        return self.now

    def sleep(self, seconds: int) -> None:
        self.now += seconds

    def amphorae(self, _balancer: str) -> list[SimpleNamespace]:
        return [SimpleNamespace(id=name, created_at=made, is_live=self.now >= heard) for name, (made, heard) in self.present.items()]

    def sql(self, _statement: str, **_values: str) -> list[list[str]]:
        return [["ACTIVE"]]

    def has_room(self, _beside: object) -> bool:
        return True

    def replace(self, _balancer: str, name: str) -> bool:
        self.requests += 1
        assert self.requests <= 1 + self.now, "more than one request in a second"
        if self.now < self.accepts:
            return False
        del self.present[name]
        self.present[f"new-{name}"] = (NEW, self.now + 20)
        return True


sys.modules.update({name: MagicMock() for name in IMPORTS})
roll = __import__("roll")
pair = Pair(*map(int, sys.argv[1:]))
with patch.multiple(roll, time=pair, has_vip=lambda amphora: amphora.id == "active"):
    roll.replace(pair, "web", SINCE, 1200)
