"""Stands in for Ceph's module. An image is a file, and a snapshot its copy IMAGE@NAME. IMAGE.watched means that a server has it open.

While the file `fault` in $CEPH_FOLDER has "corrupt OFFSET" or "stall OFFSET", writes from that offset on go wrong.
"""

import os
import subprocess
import time

from rados import ROOT

BLOCK = 4096


class Error(Exception):
    pass


class PermissionError(Error):
    pass


class OperationNotSupported(Error):
    pass


def fault(offset):
    try:
        kind, start = (ROOT / "fault").read_text().split()
    except FileNotFoundError:
        return None
    return kind if offset >= int(start) else None


def data_of(handle):
    end = 0
    while True:
        try:
            start = os.lseek(handle, end, os.SEEK_DATA)
        except OSError:
            return
        end = os.lseek(handle, start, os.SEEK_HOLE)
        yield start, end


class RBD:
    def list(self, pool):
        return [each.name for each in pool.folder.iterdir() if "@" not in each.name]


class Image:
    def __init__(self, pool, name, snapshot=None, read_only=False):
        self.path = pool.folder / name
        try:
            self.handle = os.open(f"{self.path}@{snapshot}" if snapshot else self.path, os.O_RDONLY if read_only else os.O_RDWR)
        except FileNotFoundError:
            raise Error(f"[errno 2] RBD image not found (error opening image {name!r} at snapshot {snapshot!r})") from None

    def size(self):
        return os.fstat(self.handle).st_size

    def read(self, offset, length):
        return os.pread(self.handle, length, offset)

    def write(self, data, offset):
        while fault(offset) == "stall":
            if os.fstat(self.handle).st_blocks:
                (ROOT / "stalled").touch()
            time.sleep(0.05)
        if offset + len(data) > self.size():
            raise Error("[errno 22] RBD invalid argument (error writing to image)")
        os.pwrite(self.handle, bytes([data[0] ^ 1]) + data[1:] if fault(offset) == "corrupt" else data, offset)

    def write_zeroes(self, offset, length):
        self.write(bytes(length), offset)

    def diff_iterate(self, _offset, _length, since, found):
        if since is None:
            for start, end in data_of(self.handle):
                found(start, end - start, True)
            return
        with open(f"{self.path}@{since}", "rb") as earlier:
            parts = [*data_of(self.handle), *data_of(earlier.fileno())]
            for offset in sorted({each for start, end in parts for each in range(start, end, BLOCK)}):
                if self.read(offset, BLOCK) != os.pread(earlier.fileno(), BLOCK, offset):
                    found(offset, BLOCK, True)

    def watchers_list(self):
        return [{"id": 1}] if os.path.exists(f"{self.path}.watched") else []

    def list_snaps(self):
        return [{"name": each.name.split("@")[1]} for each in self.path.parent.glob(f"{self.path.name}@*")]

    def create_snap(self, name):
        subprocess.run(["cp", "--sparse=always", self.path, f"{self.path}@{name}"], check=True)

    def remove_snap(self, name):
        os.remove(f"{self.path}@{name}")

    def flush(self):
        pass

    def close(self):
        os.close(self.handle)
