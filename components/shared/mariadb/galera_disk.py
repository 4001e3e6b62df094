"""Take a member whose disk hangs out of Galera. It would answer all checks, while every write of the cluster waits for it."""

import os
import signal
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

DATA = "/var/lib/mysql"
PID = Path("/run/mysqld/mysqld.pid")


class Disk:
    """Writes to the database's disk now and then. It counts looks, not seconds: a pause of the whole host is no fault of its disk."""

    LOOKS = 6

    def __init__(self, seconds: float, others_can_go_on: Callable[[], bool]) -> None:
        self.pause, self.others_can_go_on = seconds / self.LOOKS, others_can_go_on
        self.late = 0

    @property
    def is_slow(self) -> bool:
        """Well before it hangs, so that no other member with the same trouble relies on this one."""
        return self.late >= self.LOOKS / 2

    def watch(self) -> None:
        while True:
            write = threading.Thread(target=self.write, daemon=True)
            write.start()
            time.sleep(self.pause)
            while write.is_alive():
                self.late += 1
                if self.late >= self.LOOKS and self.others_can_go_on():
                    self.kill_server()
                time.sleep(self.pause)
            self.late = 0

    def write(self) -> None:
        try:
            # Without a name, because a restore needs the folder empty.
            with tempfile.TemporaryFile(dir=DATA, buffering=0) as probe:
                probe.write(b"\n")
                os.fsync(probe.fileno())
        except OSError:
            # A disk that is full or reports errors doesn't hang. MariaDB then ends by itself.
            pass

    def kill_server(self) -> None:
        """Its threads that wait for the disk stay. The one that answers the other members ends."""
        try:
            os.kill(int(PID.read_text(encoding="ascii")), signal.SIGKILL)
        except (FileNotFoundError, ProcessLookupError, ValueError):
            return
        print(f"no write to {DATA} for {self.late * self.pause:.0f} s: MariaDB killed", flush=True)
