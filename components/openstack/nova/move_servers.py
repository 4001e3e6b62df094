"""Move servers off compute hosts. It runs on a controller, because only an administrator can move the servers of all projects.

Usage: move_servers.py PARAMS PASSWORD_FILE [--check]

PARAMS is a step's params.json (see moves.ts). Its `verb` is one of:

  move      migrate the running `servers` live
  empty     before a reboot: disable the `hosts`, and migrate their running servers live. Stopped ones stay
  enable    undo what `empty` has disabled
  drain     disable the `hosts`, and migrate all their servers, except those in ERROR. Nova migrates none of these
  evacuate  after `drain`, when nova-compute has stopped there and no server runs: other hosts take over the rest

Hosts work side by side, and each sends one server at a time. Each change is a line on standard output. An error is the last line on
standard error. With --check, it prints the lines and changes nothing.
"""

import json
import random
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import openstack  # type: ignore[import-not-found]
from keystoneauth1.exceptions import ClientException

Json = dict[str, Any]

# From 2.95 on, an evacuated server arrives stopped.
VERSION = "2.95"
# By this reason, a run that was interrupted is told from a person's wish.
REBOOT = "openstack-ha: reboot"
# instance-ha.py still watches a host that it has disabled so, and would take the reboot for a death.
NO_TUNNEL = "openstack-ha: no answer on the tunnel network"
HOST, POWER, TASK = "OS-EXT-SRV-ATTR:host", "OS-EXT-STS:power_state", "OS-EXT-STS:task_state"
# The power states "running" and "paused".
RUNNING = (1, 3)
FAILED = ("cancelled", "error", "failed")
ARRIVED = ("completed", "confirmed", "done", "finished")
LIVE = {"host": None, "block_migration": "auto"}


class Refusal(Exception):
    """The operator sees the message as it is."""


class Nova:
    def __init__(self, params: Json, password: str, checks: bool) -> None:
        account = {"username": "nova", "password": password, "project_name": "service"}
        domains = {"user_domain_name": "Default", "project_domain_name": "Default"}
        auth = {"auth_url": params["identity"], **account, **domains}
        self.api = openstack.connect(auth=auth, interface="internal", region_name=params["region"], api_timeout=120).compute
        self.checks = checks
        self.disks: dict[str, str] = dict(zip(params["computes"], params["disks"], strict=True))
        self.seconds: int = params["server_seconds"]

    def ask(self, method: str, path: str, body: Json | None = None) -> Any:
        answer = self.api.request(path, method, json=body, microversion=VERSION)
        if answer.status_code >= 400:
            raise Refusal(f"expected Nova to accept {method} {path}, got HTTP {answer.status_code}: {answer.text[:300]}")
        return answer.json() if answer.text else None

    def services(self) -> dict[str, Json]:
        return {each["host"]: each for each in self.ask("GET", "/os-services?binary=nova-compute")["services"]}

    def servers(self, query: str) -> list[Json]:
        return list(self.ask("GET", f"/servers/detail?all_tenants=1&{query}")["servers"])

    def server(self, uuid: str) -> Json | None:
        """None if its owner has deleted it."""
        return next(iter(self.servers(f"uuid={uuid}")), None)

    def only_volumes(self, server: Json) -> bool:
        """A server from the snapshot of one on a volume has an image too. Nova goes by its root device."""
        if server["flavor"]["ephemeral"] or not server["image"]:
            return not server["flavor"]["ephemeral"]
        attached = self.ask("GET", f"/servers/{server['id']}/os-volume_attachments")["volumeAttachments"]
        return any(each["device"] == server["OS-EXT-SRV-ATTR:root_device_name"] for each in attached if each.get("device"))

    def migrations(self, query: str) -> list[Json]:
        return sorted(self.ask("GET", f"/os-migrations?{query}")["migrations"], key=lambda each: each["id"])

    def change(self, text: str, work: Callable[[], object]) -> None:
        if not self.checks:
            work()
        # In one call, because hosts work side by side.
        print(f"{text}\n", end="", flush=True)

    def wait(self, what: str, obstacle: Callable[[], str | None]) -> None:
        """An API that fails for a while is one more obstacle."""
        end = time.monotonic() + self.seconds
        while True:
            try:
                found = obstacle()
            except (ClientException, Refusal) as error:
                found = str(error)
            if found is None:
                return
            if time.monotonic() > end:
                raise Refusal(f"expected {what} within {self.seconds} s, got: {found}")
            time.sleep(2)


def named(servers: list[Json]) -> str:
    return ", ".join(f"{each['id']} ({each[TASK] or each['status']})" for each in servers[:5])


class Host:
    def __init__(self, nova: Nova, name: str) -> None:
        self.nova, self.name = nova, name

    def service(self) -> Json:
        """Empty if Nova has never known this host."""
        return self.nova.services().get(self.name, {})

    def servers(self) -> list[Json]:
        return self.nova.servers(f"host={self.name}")

    def update(self, text: str, **changes: object) -> None:
        self.nova.change(f"{text} {self.name} in Nova", lambda: self.nova.ask("PUT", f"/os-services/{self.service()['id']}", changes))

    def disable(self, reason: str) -> None:
        """The reason of a person stays."""
        service = self.service()
        if service and (service["status"] == "enabled" or service["disabled_reason"] in {NO_TUNNEL, REBOOT} - {reason}):
            self.update("disabled", status="disabled", disabled_reason=reason)

    def is_disabled_for_reboot(self) -> bool:
        return self.service().get("disabled_reason") == REBOOT

    def destinations(self, server: Json) -> list[Json]:
        """The parts of a request that name a host. If hosts keep disks in different ways, Nova must not choose: a host that
        doesn't find the server's disk makes a new one from the image."""
        disks = self.nova.disks
        if len(set(disks.values())) == 1 or self.nova.only_volumes(server):
            return [{}]
        fit = [
            {"host": name}
            for name, each in self.nova.services().items()
            if name != self.name and disks.get(name) == disks[self.name] and (each["status"], each["state"]) == ("enabled", "up")
        ]
        if not fit:
            raise Refusal(
                f"expected another compute host with disks like those of {self.name} ({disks[self.name]}) for server {server['id']}, "
                "got none. Fix: add one, or shelve the server"
            )
        return random.sample(fit, len(fit))

    def still_moves(self, uuid: str) -> str | None:
        """A server that was off has no task for a moment before it gets its new host, so ask for the migration too."""
        server = self.nova.server(uuid)
        if server is None:
            return None
        if server[TASK]:
            return f"it is in the task {server[TASK]}"
        if server[HOST] != self.name:
            return None
        status = [each["status"] for each in self.nova.migrations(f"instance_uuid={uuid}")][-1:] or ["unknown"]
        return None if status[0] in FAILED else f"its migration is {status[0]}"

    def move(self, server: Json, action: str, options: Json, to: str | None = None) -> None:
        uuid = server["id"]
        for where in [{"host": to}] if to else self.destinations(server):
            self.nova.ask("POST", f"/servers/{uuid}/action", {action: options | where})
            self.nova.wait(f"server {uuid} on another host", lambda: self.still_moves(uuid))
            if (self.nova.server(uuid) or {}).get(HOST) != self.name:
                return
        raise Refusal(
            f"expected server {uuid} on another host, got it still on {self.name}. Fix: check that other hosts have room "
            f"(`openstack server migration list --server {uuid}`, nova-compute.log), then try again"
        )

    def confirm(self, uuid: str) -> None:
        """End a cold migration, unless Nova (resize_confirm_window) or the owner was faster."""

        def unconfirmed() -> str | None:
            server = self.nova.server(uuid)
            if server is None or server["status"] in ("ACTIVE", "SHUTOFF"):
                return None
            if server["status"] == "VERIFY_RESIZE" and not server[TASK]:
                self.nova.ask("POST", f"/servers/{uuid}/action", {"confirmResize": None})
            return f"it is in {server['status']}"

        self.nova.wait(f"the migration of server {uuid} confirmed", unconfirmed)

    def migrate(self, uuid: str) -> None:
        """By its status of this moment: its owner may have started it, and a cold migration would shut it down."""
        server = self.nova.server(uuid)
        if server is None or server[HOST] != self.name:
            return
        if server["status"] == "SHUTOFF":
            self.move(server, "migrate", {})
            self.confirm(uuid)
        else:
            self.move(server, "os-migrateLive", LIVE)

    def settle(self) -> None:
        """An earlier run may have ended before its migration. A cold one still needs this host when its server has left."""

        def moving() -> str | None:
            unended = [each for each in self.nova.migrations(f"source_compute={self.name}") if each["status"] not in FAILED + ARRIVED]
            # Nova never ends the record of a migration whose host died, so ask the server too.
            servers = [self.nova.server(each["instance_uuid"]) for each in unended]
            return named([each for each in servers if each and (each[TASK] or "").startswith(("migrating", "resize_", "rebuild"))]) or None

        if not self.nova.checks:
            self.nova.wait(f"the end of the migrations from {self.name}", moving)

    def unconfirmed(self, kind: str) -> list[Json]:
        """Servers that left by a `resize` or a cold `migration`, and can still be sent back."""
        left = {each["instance_uuid"] for each in self.nova.migrations(f"source_compute={self.name}&migration_type={kind}&status=finished")}
        return [each for each in self.nova.servers("status=VERIFY_RESIZE") if each["id"] in left]

    def refuse_stuck(self, servers: list[Json], statuses: tuple[str, ...]) -> None:
        if stuck := [each for each in servers if each[TASK] or each["status"] not in statuses]:
            raise Refusal(
                f"expected servers on {self.name} that can move, got {named(stuck)}. "
                "Fix: resume, unrescue, confirm or delete them, or wait for their tasks to end"
            )
        for each in servers:
            self.destinations(each)

    def refuse_lossy_evacuation(self, servers: list[Json]) -> None:
        for each in servers:
            if not self.nova.disks[self.name].startswith("rbd:") and not self.nova.only_volumes(each):
                raise Refusal(
                    f"expected server {each['id']} to be able to migrate, because its disk is on {self.name}. "
                    f"Fix: start nova-compute there. If the server is in ERROR, run `openstack server stop {each['id']}`"
                )

    def empty(self) -> None:
        self.settle()
        running = [each for each in self.servers() if each[POWER] in RUNNING]
        self.refuse_stuck(running, ("ACTIVE", "PAUSED"))
        for each in running:
            # The command that asked for this was interrupted, and has enabled the host again.
            if self.service()["status"] == "enabled":
                raise Refusal(f"expected {self.name} to stay disabled in Nova, got it enabled. Fix: try again")
            self.nova.change(f"moved {each['id']}", partial(self.migrate, each["id"]))

    def drain(self) -> None:
        self.settle()
        servers = self.servers()
        self.refuse_stuck(servers + self.unconfirmed("resize"), ("ACTIVE", "PAUSED", "SHUTOFF", "ERROR"))
        if alive := [each for each in servers if each["status"] == "ERROR" and each[POWER] in RUNNING]:
            raise Refusal(
                f"expected no running server in ERROR on {self.name}, got {named(alive)}. "
                "Fix: run `openstack server set --state active SERVER`, or stop it"
            )
        # A cold migration needs nova-compute there.
        staying = ("ERROR",) if self.service().get("state") == "up" else ("ERROR", "SHUTOFF")
        self.refuse_lossy_evacuation([each for each in servers if each["status"] in staying])
        for each in self.unconfirmed("migration"):
            self.nova.change(f"confirmed the migration of {each['id']}", partial(self.confirm, each["id"]))
        if moving := [each["id"] for each in sorted(servers, key=lambda each: each["status"]) if each["status"] not in staying]:
            self.nova.change(f"moved {len(moving)} servers off {self.name}", lambda: list(map(self.migrate, moving)))

    def evacuate(self) -> None:
        self.settle()
        if not (servers := self.servers()):
            return
        self.refuse_stuck(servers, ("SHUTOFF", "ERROR"))
        self.refuse_lossy_evacuation(servers)
        # Nova would notice by itself, later.
        self.update("forced down", forced_down=True)
        for each in servers:
            self.nova.change(f"evacuated {each['id']}", partial(self.move, each, "evacuate", {}))


def work(nova: Nova, params: Json) -> None:
    verb, hosts = params["verb"], [Host(nova, name) for name in params["hosts"]]
    # All of them first, so that none gets the servers of another.
    for host in hosts:
        if verb in ("drain", "empty"):
            host.disable(params["reason"] if verb == "drain" else REBOOT)
        elif verb == "enable" and host.is_disabled_for_reboot():
            host.update("enabled", status="enabled")
    for uuid in params["servers"]:
        if server := nova.server(uuid):
            nova.change(f"moved {uuid}", partial(Host(nova, server[HOST]).move, server, "os-migrateLive", LIVE))
    if method := {"drain": Host.drain, "empty": Host.empty, "evacuate": Host.evacuate}.get(verb):
        with ThreadPoolExecutor() as pool:
            # An error of one host doesn't cancel the others.
            for each in [pool.submit(method, host) for host in hosts]:
                each.result()


def main() -> None:
    params, password = json.loads(Path(sys.argv[1]).read_text()), Path(sys.argv[2]).read_text()
    try:
        work(Nova(params, password, "--check" in sys.argv), params)
    except Refusal as error:
        sys.exit(" ".join(str(error).split()))
    except ClientException as error:
        sys.exit(f"expected an answer of Keystone and Nova, got: {' '.join(str(error).split())}. Fix: see ./cloud status")


if __name__ == "__main__":
    main()
