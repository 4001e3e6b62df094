"""Instance HA for a host whose BMC doesn't answer: cut it off from its disks, until it has had a clean start (docs/decisions/0075).

self_fencing.py is the other side, on that host.
"""

import socket
import time
from collections.abc import Container
from typing import Any

import blocklist

USER = "self-fencing"
# Seconds between two looks at the blocklist, while it has no host and while it has one.
IDLE_SECONDS, BUSY_SECONDS = 30, 3

Config = dict[str, Any]


def is_clean(address: str, port: int) -> bool:
    """The question also makes a host reboot that isn't."""
    try:
        with socket.create_connection((address, port), timeout=0.5) as connection:
            connection.settimeout(5)
            return connection.makefile().readline(20) == "clean\n"
    except OSError:
        return False


class Hosts:
    """Those that are cut off. Ceph has the list, so the next controller with the VIP finds them too."""

    def __init__(self) -> None:
        self.names: set[str] = set()
        self.due = 0.0

    def add(self, name: str, config: Config) -> None:
        blocklist.add(USER, config["hosts"][name]["storage"])
        self.names.add(name)
        self.due = 0.0

    def take_back(self, config: Config, busy: Container[str]) -> None:
        """A host that is `busy` may still lose servers, so it must not start them."""
        if time.monotonic() < self.due:
            return
        self.due = time.monotonic() + IDLE_SECONDS
        listed = blocklist.listed(USER)
        self.names = {name for name, host in config["hosts"].items() if host["storage"] in listed}
        if self.names:
            self.due = time.monotonic() + BUSY_SECONDS
        for name in sorted(self.names):
            host = config["hosts"][name]
            # A host without servers has got the address of one that was removed.
            if name not in busy and (not host["ask"] or is_clean(host["ask"], config["port"])):
                blocklist.remove(USER, host["storage"])
                self.names.remove(name)
                print(f"{name}: has had a clean start, and reaches its disks again", flush=True)
