"""A folder for restic, whose new files come straight from Ceph.

It lists the files of the former backup too, with their sizes. restic takes those over without reading them. So each of its snapshots is
a whole backup, and costs only the changes.
"""

import errno
import os
import stat
import subprocess
import threading
import time
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

import fusepy


@dataclass
class File:
    """With `content` it is new, and gets its size when restic has read all of it."""

    size: int | None = None
    content: Callable[[], Generator[bytes]] | None = None
    error: str | None = None
    # restic compares it, and the size.
    changed: int = 0


@dataclass
class Reader:
    parts: Generator[bytes]
    position: int = 0
    rest: memoryview = field(default_factory=lambda: memoryview(b""))


LOST = "the repository has lost a part of its former backup"


class Folder(fusepy.Operations):  # type: ignore[misc]
    use_ns = True
    # The kernel then stops asking.
    getxattr = listxattr = access = flush = None

    def __init__(self, files: dict[str, File]) -> None:
        self.files = {f"/{name}": file for name, file in files.items()}
        self.readers: dict[str, Reader] = {}
        self.folders: dict[str, set[str]] = {"/": set()}
        for path in self.files:
            above = path
            while above != "/":
                above, name = os.path.split(above)
                self.folders.setdefault(above, set()).add(name)

    def getattr(self, path: str, _: int | None = None) -> dict[str, int]:
        if path in self.folders:
            return {"st_mode": stat.S_IFDIR | 0o700, "st_nlink": 2}
        if file := self.files.get(path):
            return {"st_mode": stat.S_IFREG | 0o600, "st_nlink": 1, "st_size": file.size or 0, "st_mtime": file.changed}
        raise fusepy.FuseOSError(errno.ENOENT)

    def readdir(self, path: str, _: int) -> list[str]:
        return [".", "..", *self.folders[path]]

    def read(self, path: str, size: int, offset: int, _: int) -> bytes:
        file = self.files[path]
        try:
            if file.content is None:
                raise OSError(LOST)
            if path not in self.readers:
                self.readers[path] = Reader(file.content())
            reader = self.readers[path]
            if file.error or offset != reader.position:
                raise OSError(file.error or f"expected a read at byte {reader.position}, got one at {offset}")
            reader.rest = reader.rest or memoryview(next(reader.parts, b""))
        except Exception as error:
            file.error = str(error) or type(error).__name__
            raise fusepy.FuseOSError(errno.EIO) from error
        data, reader.rest = bytes(reader.rest[:size]), reader.rest[size:]
        reader.position += len(data)
        if not data:
            file.size = reader.position
        return data

    def release(self, path: str, _: int) -> None:
        if reader := self.readers.pop(path, None):
            reader.parts.close()


@contextmanager
def mounted(files: dict[str, File], place: str) -> Iterator[None]:
    # With direct_io, the kernel reads past the size that a file claims.
    options = {"foreground": True, "direct_io": True, "ro": True}
    server = threading.Thread(target=fusepy.FUSE, args=(Folder(files), place), kwargs=options, daemon=True)
    server.start()
    while not os.path.ismount(place):
        if not server.is_alive():
            raise OSError(f"expected FUSE to mount {place}, got an error")
        time.sleep(0.01)
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", place], check=True)
        server.join(60)
