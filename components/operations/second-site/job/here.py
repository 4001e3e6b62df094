"""This site: its APIs, its Ceph and its records, and what it does to a server and its images."""

import threading
import time
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from typing import Any

import moment
import rbd
from inventory import STANDBY, Cloud, Item
from keystoneauth1.exceptions import Conflict
from pieces import AHEAD, Extent, ahead, all_regions, changes, pieces
from pools import Pools
from records import Records, Seal

type Json = dict[str, Any]

# Begins the names of the job's snapshots and images.
PREFIX = "openstack-ha-copy-"
# What a server had written when the other site took over from an older copy.
UNSENT = "openstack-ha-unsent"
# A property of each server that is copied. The patch second_site sets it to HELD instead of starting the server after a boot.
MARK, COPIED, HELD = "second_site", "copied", "held"
STOP_SECONDS = 300
# Nova's power state.
RUNNING = 1
# What Nova needs before it stops a server in these states. A suspended one would wake up with its old memory on newer disks.
BEFORE_STOP = {"paused": "unpause", "rescued": "unrescue", "resized": "confirmResize", "suspended": "resume"}


def say(text: str) -> None:
    print(text, flush=True)


def is_off(server: Json) -> bool:
    return server["OS-EXT-STS:power_state"] != RUNNING and server["OS-EXT-STS:vm_state"] not in ("active", *BEFORE_STOP)


def is_standby(server: Json) -> bool:
    return is_off(server) and server.get("locked_reason") == STANDBY


def snapshots_of(image: Any) -> list[str]:
    """Without those that were removed, and stay for a clone."""
    return [each["name"] for each in image.list_snaps() if each["namespace"] == rbd.RBD_SNAP_NAMESPACE_TYPE_USER]


class Site:
    def __init__(self, config: Json) -> None:
        self.config, self.cloud, self.pools, self.seal = config, Cloud(config), Pools(config), Seal(config["secret"])
        self.records = Records(self.pools.own)
        self.threads = ThreadPoolExecutor(8 * AHEAD)
        self.locks: dict[str, threading.Lock] = defaultdict(threading.Lock)

    @contextmanager
    def working_on(self, id: str) -> Iterator[None]:
        """One thread on all controllers reads or writes a server's images."""
        with self.locks[id], self.pools.lease(f"the copy of {id}"):
            yield

    def image(self, disk: Json, snapshot: str | None = None) -> Any:
        return rbd.Image(self.pools.pool(disk["pool"]), image_id=disk["image"], snapshot=snapshot, read_only=snapshot is not None)

    def own_disks(self, record: Json) -> dict[str, Json]:
        """Those of a record's disks that its server still has. Another one may be somebody else's by now."""
        item = self.cloud.fresh(Item(record["server"], "server", "", "", 0, {}))
        now = {disk["id"]: disk for disk in (moment.expanded(self.pools, item) if item else []) if disk["pool"]}

        def current(disk: Json) -> Json:
            with self.pools.image(disk["pool"], disk["rbd"], read_only=True) as image:
                return disk | {"image": image.id()}

        return {key: current(now[disk["id"]]) for key, disk in record["disks"].items() if disk["id"] in now}

    def has(self, disk: Json | None, snapshot: str | None) -> bool:
        with suppress(rbd.ImageNotFound):
            if disk and snapshot:
                self.image(disk, snapshot).close()
                return True
        return False

    def keep_only(self, disk: Json, *needed: str | None) -> None:
        """Of the job's snapshots."""
        with suppress(rbd.ImageNotFound), self.image(disk) as image:
            for name in snapshots_of(image):
                if name.startswith(PREFIX) and name not in needed:
                    image.remove_snap(name)

    def reset(self, disk: Json, snapshot: str) -> None:
        """Like Ceph's rollback, but it touches only what has changed since."""
        with self.image(disk) as image, self.image(disk, snapshot) as before:
            if image.size() != before.size():
                image.resize(before.size())

            def restore(piece: Extent) -> None:
                image.write(before.read(*piece), piece[0])

            for region in all_regions(image.size()):
                for _ in ahead(self.threads, restore, pieces(changes(image, region, snapshot))):
                    pass
            image.flush()

    def act(self, server: str, action: str, details: Json | None = None) -> None:
        self.cloud.ask("compute", f"/servers/{server}/action", "POST", json={action: details})

    def mark(self, server: str, value: str) -> None:
        self.cloud.ask("compute", f"/servers/{server}/metadata", "POST", json={"metadata": {MARK: value}})

    def stop(self, id: str) -> None:
        """Its owner can't start it again."""
        end = time.monotonic() + STOP_SECONDS * self.config["time_factor"]
        while server := self.cloud.server(id):
            # Also over a lock of its owner, who could undo that.
            if server.get("locked_reason") != STANDBY:
                self.act(id, "lock", {"locked_reason": STANDBY})
            if is_off(server) and not server["OS-EXT-STS:task_state"]:
                return
            if time.monotonic() > end:
                raise OSError(f"expected it to stop, got {server['status']}")
            if not server["OS-EXT-STS:task_state"]:
                with suppress(Conflict):
                    self.act(id, BEFORE_STOP.get(server["OS-EXT-STS:vm_state"], "os-stop"))
            time.sleep(1)

    def release(self, id: str, start: bool) -> None:
        """Undoes `stop`."""
        if not (server := self.cloud.server(id)):
            return
        if server.get("locked_reason") == STANDBY:
            self.act(id, "unlock")
        if start and server["status"] == "SHUTOFF" and not server["OS-EXT-STS:task_state"]:
            self.act(id, "os-start")
