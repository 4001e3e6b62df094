"""Elect the one member of Galera that takes the writes, and keep it for as long as it works.

Its name is a row in the database. Only a majority can change the row, and of two claims at once Galera commits one. A writer works only
if the HAProxy with the VIP reaches it.
"""

import http.client
import json
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

# Runs a statement with its arguments on the local server.
Query = Callable[..., list[tuple[Any, ...]]]

# With this User-Agent, a request asks whether the member takes the writes.
PROXY = "haproxy-check"
# Names and addresses, in HAProxy's order. It is read when needed, so a new controller restarts nothing.
MEMBERS = Path("/etc/mysql/openstack-ha-members.json")
# Seconds between two requests to a writer that works.
ASK_EVERY = 1.0


def members() -> dict[str, str]:
    return dict(json.loads(MEMBERS.read_text(encoding="utf-8")))


class Election:
    """One member's part in it."""

    def __init__(self, query: Query, port: int, timeout: float, vip: str) -> None:
        self.query, self.port, self.timeout, self.vip = query, port, timeout, vip
        self.is_won = False
        # The row as last read: None before the first time, empty before the first election.
        self.writer: str | None = None
        self.last_served = time.monotonic()

    def pause(self) -> None:
        """The local server doesn't work, so what it knows may be out of date."""
        self.is_won = False
        self.last_served = time.monotonic()

    def take_part(self) -> None:
        [(me,)] = self.query("SELECT @@wsrep_node_name")
        writer = self.read()
        if writer == me and not self.is_won:
            # A member that has just returned may not have applied the newest election yet.
            self.query("SET SESSION wsrep_sync_wait = 1")
            writer = self.read()
            self.query("SET SESSION wsrep_sync_wait = 0")
        self.is_won = writer == me
        if writer != self.writer:
            if writer not in ("", me) and self.writer in (None, me):
                self.cut_sessions()
            print(f"{writer or 'no member'} takes the writes", flush=True)
            self.writer, self.last_served = writer, time.monotonic()
        if not self.is_won and self.is_vacant(me, writer):
            self.claim(me, writer)

    def read(self) -> str:
        exists = "SELECT 1 FROM information_schema.tables WHERE table_schema = 'openstack_ha' AND table_name = 'writer'"
        rows = self.query(exists) and self.query("SELECT name FROM openstack_ha.writer")
        return str(rows[0][0]) if rows else ""

    def is_vacant(self, me: str, writer: str) -> bool:
        present = {name for (name,) in self.query("SELECT node_name FROM mysql.wsrep_cluster_members")}
        waited = time.monotonic() - self.last_served
        if writer in present and waited < ASK_EVERY:
            return False
        addresses = members()
        names = [name for name in addresses if name in present]
        if me not in names:
            return False
        earlier = names[: names.index(me)]
        # A member of a release without elections takes the writes if it is HAProxy's first.
        if self.is_served([addresses[name] for name in [writer, *earlier] if name in names], writer in names):
            self.last_served = time.monotonic()
            return False
        # Long enough for a restart of another member's daemon.
        patience = 2 * self.timeout
        if not writer:
            return waited >= len(earlier) * patience
        return writer not in present or waited >= patience

    def is_served(self, addresses: list[str], first_is_writer: bool) -> bool:
        """Where this member and the VIP's HAProxy differ, HAProxy is right. One of an older release doesn't answer."""
        for index, address in enumerate(addresses):
            serves = self.serves(address)
            if serves:
                return self.serves(self.vip) is not False
            if serves is None and index == 0 and first_is_writer and self.serves(self.vip):
                return True
        return False

    def serves(self, address: str, path: str = "/") -> bool | None:
        """None if there is no connection."""
        # The kernel of a busy host still connects at once. A dead host must not hold up the election.
        connection = http.client.HTTPConnection(address, self.port, timeout=self.timeout / 5)
        try:
            connection.connect()
        except OSError:
            return None
        try:
            connection.request("GET", path, headers={"User-Agent": PROXY})
            connection.sock.settimeout(self.timeout)
            return connection.getresponse().status == http.HTTPStatus.OK
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def claim(self, me: str, former: str) -> None:
        if not former:
            self.query("CREATE DATABASE IF NOT EXISTS openstack_ha")
            self.query("CREATE TABLE IF NOT EXISTS openstack_ha.writer (id INT PRIMARY KEY, name VARCHAR(255) NOT NULL)")
            self.query("INSERT IGNORE INTO openstack_ha.writer VALUES (1, '')")
        self.query("UPDATE openstack_ha.writer SET name = %s WHERE name = %s", me, former)

    def cut_sessions(self) -> None:
        """After a reload, HAProxy's former worker keeps its sessions and checks no server. Only TCP clients have a port."""
        for (session,) in self.query("SELECT id FROM information_schema.processlist WHERE host LIKE %s", "%:%"):
            self.query("KILL CONNECTION %s", session)
