"""What the controller with the internal VIP does again and again: compare with the other site, and begin the copies that are due."""

import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from here import COPIED, HELD, MARK, Site, is_off, is_standby, say
from link import connect
from receive import tidy
from records import summary
from send import Sender
from takeover import give_way, withdraw

type Json = dict[str, Any]

AT_ONCE = 8
# First copies take hours, and must not hold up the others.
FIRST_AT_ONCE = 2
# A server may have been deleted by mistake.
KEEP_DROPPED_SECONDS = 24 * 3600


def order_of(rules: list[Json], server: Json, project: Json) -> int | None:
    """The place of the first entry of `secondSite.servers` that names it."""
    where = (project.get("domain", "").lower(), project.get("name", "").lower())
    fits = (i for i, rule in enumerate(rules) if (rule["domain"].lower(), rule["project"].lower()) == where)
    return next((i for i in fits if rules[i].get("name") in (None, server["name"], server["id"])), None)


class Rounds:
    def __init__(self, site: Site) -> None:
        self.site, self.sender = site, Sender(site)
        self.usual, self.first = ThreadPoolExecutor(AT_ONCE), ThreadPoolExecutor(FIRST_AT_ONCE)
        # No copy may hold up a server's stop.
        self.stops = ThreadPoolExecutor(AT_ONCE)
        self.working: dict[str, Future[None]] = {}
        self.begun: dict[str, float] = {}

    def begin(self, id: str, threads: ThreadPoolExecutor, work: Callable[..., None], *arguments: object) -> None:
        def attempt() -> None:
            try:
                work(*arguments)
            except Exception as error:
                name = self.site.records.update(id, error=str(error) or type(error).__name__).get("name", id)
                say(f"{name}: {error}")

        if id not in self.working or self.working[id].done():
            self.working[id] = threads.submit(attempt)

    def servers(self, projects: dict[str, Json]) -> dict[str, Json]:
        """Those of the projects that are named, and those that have a record."""
        cloud, names = self.site.cloud, {rule["project"].lower() for rule in self.site.config["servers"]}
        paths = [f"/servers/detail?all_tenants=1&project_id={id}" for id, each in projects.items() if each["name"].lower() in names]
        # A list can lack a server, or its details, while Nova's database is slow.
        found = {each["id"]: each for path in paths for each in cloud.all("compute", path, "servers") if "name" in each}
        others = {each["server"] for each in self.site.records.all().values() if each["server"]} - found.keys()
        return found | {id: server for id in others if (server := cloud.server(id))}

    def choose(self, projects: dict[str, Json], servers: dict[str, Json]) -> None:
        """Gives each chosen server a record, and drops those of the others."""
        site, rules, records = self.site, self.site.config["servers"], self.site.records.all()
        orders = {id: order_of(rules, each, projects.get(each["tenant_id"], {})) for id, each in servers.items()}
        # One that a failover creates has no record until it runs.
        is_starting = any(each.get("starting") for each in records.values())
        known = {each["server"] for each in records.values()}
        for id, server in servers.items():
            if orders[id] is not None and id not in known and server["OS-SRV-USG:launched_at"] and not is_starting:
                new = {"active": True, "disks": {}, "epoch": 0, "server": id, "set": None, "since": time.time(), "time": None}
                about = {"name": server["name"], "order": orders[id], "project": projects[server["tenant_id"]]["name"]}
                records[id] = site.records.change(id, (new | about).__or__)
        for id, record in records.items():
            if record["active"] and not record.get("starting"):
                own = servers.get(record["server"]) or site.cloud.server(record["server"])
                order = orders.get(id, record["order"]) if record["server"] == id else record["order"]
                now = {"dropped": None, "name": own["name"], "order": order} if own and order is not None else {"dropped": True}
                if record | now != record:
                    site.records.update(id, **now)
        named = {orders[id] for id in servers}
        site.pools.own.write_full("second-site-unused", " ".join(str(i) for i in range(len(rules)) if i not in named).encode())

    def copy(self, id: str) -> None:
        with self.site.working_on(id):
            if self.site.records.get(id).get("active"):
                self.sender.send(id)

    def forget(self, id: str) -> None:
        with self.site.working_on(id):
            record = self.site.records.get(id)
            if not record["dropped"]:
                return
            for disk in record["disks"].values():
                self.site.keep_only(disk)
            self.site.records.update(id, disks={}, pinned=None, set=None, source=None)
            tidy(self.site, id)
            self.site.records.change(id, lambda now: now if now.get("images") else {})

    def as_active(self, id: str, record: Json, other: Json, server: Json | None) -> None:
        site = self.site
        is_rival = other.get("active") and not other["dropped"]
        if is_rival and other["epoch"] > record["epoch"]:
            self.begin(id, self.stops, give_way, site, id, other)
        elif is_rival and other["epoch"] == record["epoch"] and not record.get("dropped"):
            site.records.update(id, error="both sites have taken over. Fix: delete the server at one of them")
        elif record.get("dropped"):
            if other.get("dropped") or other.get("active") or not other:
                if server and MARK in server["metadata"]:
                    site.release(server["id"], start=server["metadata"][MARK] == HELD)
                    site.cloud.ask("compute", f"/servers/{server['id']}/metadata/{MARK}", "DELETE")
                self.begin(id, self.usual, self.forget, id)
        elif server and not record.get("leaving"):
            if server["metadata"].get(MARK) != COPIED and not server["OS-EXT-STS:task_state"]:
                site.mark(server["id"], COPIED)
                site.release(server["id"], start=server["metadata"].get(MARK) == HELD)
            elif not other.get("active") and time.time() >= self.begun.get(id, 0) + site.config["every"] - 5:
                self.begun[id] = time.time()
                self.begin(id, self.usual if other.get("set") else self.first, self.copy, id)

    def stop(self, id: str) -> None:
        with self.site.working_on(id):
            if not (record := self.site.records.get(id))["active"]:
                self.site.stop(record["server"])

    def as_standby(self, id: str, record: Json, other: Json) -> None:
        if other.get("dropped") and other["epoch"] >= record["epoch"] and not record.get("dropped"):
            self.site.records.update(id, dropped=time.time())
        # Without its record, a standby that has run here would be chosen and started again.
        elif (
            record.get("dropped")
            and not (record["server"] and self.site.cloud.server(record["server"]))
            and time.time() > record["dropped"] + KEEP_DROPPED_SECONDS
        ):
            self.begin(id, self.usual, self.forget, id)

    def run(self) -> None:
        site = self.site
        projects = site.cloud.projects()
        servers = self.servers(projects)
        self.choose(projects, servers)
        # Before the question. The answer must not be older than they are.
        records = site.records.all()
        for id, record in records.items():
            server = servers.get(record["server"] or "")
            is_held = bool(record["active"] and server and server["metadata"].get(MARK) == HELD and is_off(server))
            if is_held != record.get("held", False):
                site.records.update(id, held=is_held)
            # An administrator or an evacuation may have started it.
            if server and not record["active"] and not is_standby(server):
                self.begin(id, self.stops, self.stop, id)
        with connect(site.config, "list") as link:
            others = link.hear()["servers"]
        for id, record in records.items():
            if summary(site.records.get(id)) == summary(record):
                other = others.get(id, {})
                try:
                    if record.get("starting"):
                        if other.get("active") and other["epoch"] >= record["epoch"]:
                            withdraw(site, id)
                    elif record["active"]:
                        self.as_active(id, record, other, servers.get(record["server"]))
                    else:
                        self.as_standby(id, record, other)
                except Exception as error:
                    site.records.update(id, error=str(error) or type(error).__name__)
