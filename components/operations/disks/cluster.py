"""Ceph's pools with volumes and servers' disks, each with the user that owns it."""

import os
import select
import socket
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

import rados
import rbd

# A flag of Ceph's locks.
RENEW = 1


class Busy(OSError):
    pass


def end_with_connection() -> None:
    """SSH sends no signal when its client ends. A command must not write on, while its operator starts the next."""

    def watch() -> None:
        output = select.poll()
        output.register(sys.stdout, select.POLLERR)
        output.poll()
        os._exit(1)

    threading.Thread(target=watch, daemon=True).start()


class Cluster:
    def __init__(self, config: dict[str, Any]) -> None:
        self.config, self.lease_seconds = config["ceph"], round(60 * config["time_factor"])
        self.logins: dict[str, Any] = {}
        self.open: dict[str, Any] = {}
        self.opening = threading.RLock()
        # For what is no disk.
        self.own = self.login(self.config["volumes"]).open_ioctx(self.config["volumes"])
        self.own.set_namespace("openstack-ha")

    def login(self, pool: str) -> Any:
        user, key = (self.config["logins"][pool][each] for each in ("user", "key"))
        with self.opening:
            if user not in self.logins:
                limits = {"client_mount_timeout": "30", "rados_mon_op_timeout": "600", "rados_osd_op_timeout": "600"}
                options = {"key": key, "keyring": "/dev/null", "rbd_cache": "false", **limits}
                cluster = rados.Rados(conffile=self.config["conf"], rados_id=user, conf=options)
                cluster.connect()
                self.logins[user] = cluster
            return self.logins[user]

    def pool(self, name: str) -> Any:
        with self.opening:
            if name not in self.open:
                self.open[name] = self.login(name).open_ioctx(name)
            return self.open[name]

    def image(self, pool: str, name: str, read_only: bool = False) -> Any:
        """While it is open for writing, nothing can remove it."""
        return rbd.Image(self.pool(pool), name, read_only=read_only)

    @contextmanager
    def lease(self, name: str) -> Iterator[None]:
        """One program on all controllers has it. That of one that has died runs out."""
        place, holder, ended = f"lease {name}", socket.gethostname(), threading.Event()

        def take(flags: int) -> None:
            self.own.lock_exclusive(place, "lease", holder, duration=self.lease_seconds, flags=flags)

        def renew() -> None:
            while not ended.wait(self.lease_seconds / 4):
                try:
                    take(RENEW)
                except rados.Error as error:
                    print(f"the lease on {name} is lost: {error}", file=sys.stderr, flush=True)
                    os._exit(1)

        end = time.monotonic() + self.lease_seconds + 5
        while True:
            with suppress(rados.ObjectBusy):
                take(0)
                break
            if time.monotonic() > end:
                raise Busy(f"another command works on {name}. Fix: wait for it")
            time.sleep(1)
        renewing = threading.Thread(target=renew, daemon=True)
        renewing.start()
        try:
            yield
        finally:
            ended.set()
            renewing.join()
            self.own.remove_object(place)
