"""Serves disks to cli/operations/blocks/host.ts: RBD images with their snapshots, files and devices.

A request and an answer are each a line of JSON, and then `size` bytes. When the input ends or stays silent, this removes the snapshots that
it has made. It runs on other sites' hosts, so it needs no more than Python 3.7, and python3-rbd for Ceph.
"""

from __future__ import annotations

import errno
import glob
import hashlib
import importlib
import itertools
import json
import os
import queue
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

# The client sends an empty line every 20 s.
SILENT_SECONDS = 600
THREADS = 16
CEPH_OPTIONS = {
    # A checksum has to come from the OSDs.
    "rbd_cache": "false",
    "rbd_concurrent_management_ops": "32",
    "client_mount_timeout": "60",
    "rados_mon_op_timeout": "600",
    "rados_osd_op_timeout": "600",
}


def ceph(module: str) -> Any:
    try:
        return importlib.import_module(module)
    except ImportError as error:
        raise RuntimeError(f"Python has no module {module}. Fix: install python3-rbd there") from error


class File:
    def __init__(self, path: str, writable: bool) -> None:
        self.handle = os.open(path, os.O_RDWR if writable else os.O_RDONLY)
        self.size = os.lseek(self.handle, 0, os.SEEK_END)

    def read(self, offset: int, length: int) -> bytes:
        return os.pread(self.handle, length, offset)

    def write(self, offset: int, data: bytes) -> None:
        while data:
            done = os.pwrite(self.handle, data, offset)
            offset, data = offset + done, data[done:]

    def changed(self, since: str | None) -> list[tuple[int, int]]:
        extents, end = [], 0
        try:
            while end < self.size:
                start = os.lseek(self.handle, end, os.SEEK_DATA)
                end = os.lseek(self.handle, start, os.SEEK_HOLE)
                extents.append((start, end - start))
        except OSError as error:
            if error.errno == errno.EINVAL:  # A device has no holes.
                return [(0, self.size)]
            if error.errno != errno.ENXIO:
                raise
        return extents

    def flush(self) -> None:
        os.fdatasync(self.handle)

    def close(self) -> None:
        os.close(self.handle)


class Image:
    def __init__(self, image: Any) -> None:
        self.image, self.size = image, int(image.size())

    def read(self, offset: int, length: int) -> bytes:
        return bytes(self.image.read(offset, length))

    def write(self, offset: int, data: bytes) -> None:
        if data == bytes(len(data)):
            self.image.write_zeroes(offset, len(data))
        else:
            self.image.write(data, offset)

    def changed(self, since: str | None) -> list[tuple[int, int]]:
        extents: list[tuple[int, int]] = []
        # Not by whole objects: 4 KiB would cost 4 MiB, and before Ceph 16.2.8 that way leaves out the parent of a clone.
        self.image.diff_iterate(0, self.size, since, lambda offset, length, _: extents.append((offset, length)))
        return extents

    def flush(self) -> None:
        self.image.flush()

    def close(self) -> None:
        self.image.close()


class Qemu:
    """Reads whatever the host's QEMU can open, with its backing files. The numbers are those of NBD's protocol."""

    def __init__(self, name: str, driver: str) -> None:
        self.words, self.lock = ["-f", driver, "--", name], threading.Lock()
        with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as connection:
            command = ["qemu-nbd", "--read-only", f"--socket={folder}/nbd", f"--pid-file={folder}/pid", *self.words]
            # It ends with its client.
            self.server = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
            end = time.monotonic() + SILENT_SECONDS
            while not os.path.exists(f"{folder}/pid"):
                if self.server.poll() is not None or time.monotonic() > end:
                    self.server.kill()
                    raise RuntimeError(self.server.communicate()[1].strip() or "qemu-nbd doesn't open it")
                time.sleep(0.02)
            connection.connect(f"{folder}/nbd")
            connection.settimeout(SILENT_SECONDS)
            self.stream = connection.makefile("rwb")
        self.stream.read(18)
        # The flags "fixed newstyle" and "no zeroes", and the option "export name" with an empty name.
        self.size = int(struct.unpack(">QH", self._ask(struct.pack(">I8sII", 3, b"IHAVEOPT", 1, 0), 10))[0])

    def _ask(self, request: bytes, length: int) -> bytes:
        self.stream.write(request)
        self.stream.flush()
        return self.stream.read(length)

    def read(self, offset: int, length: int) -> bytes:
        with self.lock:
            head = self._ask(struct.pack(">IIQQI", 0x25609513, 0, 0, offset, length), 16)
            if head[4:8] != bytes(4):
                raise RuntimeError(f"qemu-nbd can't read at byte {offset}")
            return self.stream.read(length)

    def write(self, offset: int, data: bytes) -> None:
        raise RuntimeError("it is read-only")

    def changed(self, since: str | None) -> list[tuple[int, int]]:
        done = subprocess.run(["qemu-img", "map", "--output=json", *self.words], capture_output=True, text=True, check=False)
        if done.returncode:
            raise RuntimeError(done.stderr.strip() or "qemu-img map was killed")
        return [(part["start"], part["length"]) for part in json.loads(done.stdout) if not part["zero"]]

    def flush(self) -> None:
        """Nothing was written."""

    def close(self) -> None:
        self.stream.close()
        self.server.terminate()
        self.server.communicate()


class Session:
    """Each method without an underscore is a request."""

    def __init__(self) -> None:
        self.disks: dict[int, File | Image | Qemu] = {}
        self.numbers = itertools.count()
        self.clusters: dict[str, Any] = {}
        self.pools: dict[str, Any] = {}
        self.connecting = threading.RLock()
        self.undo = ExitStack()

    def _cluster(self, place: dict[str, Any]) -> Any:
        options = {**place.get("options", {}), **CEPH_OPTIONS}
        for key, option in ("keyring", "keyring"), ("monitors", "mon_host"):
            if key in place:
                options[option] = place[key]
        key = json.dumps([place.get("conf"), place.get("user"), options])
        with self.connecting:
            if key not in self.clusters:
                cluster = ceph("rados").Rados(conffile=place.get("conf"), rados_id=place.get("user"), conf=options)
                cluster.connect()
                self.clusters[key] = cluster
            return self.clusters[key]

    def _pool(self, place: dict[str, Any]) -> Any:
        with self.connecting:
            cluster = self._cluster(place)
            key = json.dumps([id(cluster), place["pool"], place.get("namespace")])
            if key not in self.pools:
                self.pools[key] = cluster.open_ioctx(place["pool"])
                self.pools[key].set_namespace(place.get("namespace", ""))
            return self.pools[key]

    @contextmanager
    def _image(self, place: dict[str, Any], read_only: bool) -> Iterator[Any]:
        """Open only for a moment, so that its lock is free for a server that starts."""
        image = ceph("rbd").Image(self._pool(place), place["image"], read_only=read_only)
        try:
            yield image
        finally:
            image.close()

    def _keep(self, disk: File | Image | Qemu) -> dict[str, int]:
        number = next(self.numbers)
        self.disks[number] = disk
        return {"disk": number, "bytes": disk.size}

    def hello(self) -> None:
        """Its answer shows that the connection works."""

    def pools_with_images(self) -> list[dict[str, Any]]:
        """What the keyrings in Ceph's folder can read."""
        folder = os.path.dirname(os.environ.get("CEPH_CONF", "/etc/ceph/ceph.conf"))
        found: dict[tuple[str, str], dict[str, Any]] = {}
        reason = f"{folder} has no configuration with a keyring"
        # Glance's and the backups' users may only read the disks.
        for user in "cinder*", "nova*", "admin", "*":
            for conf in sorted(glob.glob(f"{folder}/*.conf") + glob.glob(f"{folder}/*/*.conf")):
                prefix = f"{folder}/{os.path.basename(conf)[: -len('.conf')]}.client."
                for keyring in sorted(glob.glob(f"{prefix}{user}.keyring"), key=len):
                    login = {"conf": conf, "keyring": keyring, "user": keyring[len(prefix) : -len(".keyring")]}
                    if user != "*" or not found:
                        reason = self._list(login, found) or reason
        if not found:
            raise RuntimeError(f"found no RBD image: {reason}")
        return list(found.values())

    def _list(self, login: dict[str, Any], found: dict[tuple[str, str], dict[str, Any]]) -> str | None:
        """Adds the pools that this login can read. Returns why it can't log in."""
        try:
            cluster = self._cluster(login)
        except ceph("rados").Error as error:
            return f"client.{login['user']}: {error}"
        for pool in cluster.list_pools():
            place, key = {**login, "pool": pool}, (cluster.get_fsid(), pool)
            try:
                images = [] if key in found else ceph("rbd").RBD().list(self._pool(place))
            except (ceph("rbd").PermissionError, ceph("rbd").OperationNotSupported):
                continue
            if images:
                found[key] = {"place": place, "images": images}
        return None

    def is_watched(self, place: dict[str, Any]) -> bool:
        with self._image(place, read_only=True) as image:
            return any(True for _ in image.watchers_list())

    def snapshots(self, place: dict[str, Any]) -> list[str]:
        with self._image(place, read_only=True) as image:
            return [each["name"] for each in image.list_snaps()]

    def snapshot(self, place: dict[str, Any], name: str) -> None:
        self.undo.callback(self.remove_snapshot, place, name)
        with self._image(place, read_only=False) as image:
            image.create_snap(name)

    def remove_snapshot(self, place: dict[str, Any], name: str) -> None:
        if name in self.snapshots(place):
            with self._image(place, read_only=False) as image:
                image.remove_snap(name)

    def at_end(self, command: list[str]) -> None:
        self.undo.callback(subprocess.run, command, stdin=subprocess.DEVNULL, stdout=sys.stderr, timeout=SILENT_SECONDS, check=True)

    def open_image(self, place: dict[str, Any], snapshot: str | None = None) -> dict[str, int]:
        return self._keep(Image(ceph("rbd").Image(self._pool(place), place["image"], snapshot=snapshot, read_only=bool(snapshot))))

    def open_file(self, path: str, writable: bool) -> dict[str, int]:
        return self._keep(File(path, writable))

    def open_qemu(self, name: str, driver: str) -> dict[str, int]:
        return self._keep(Qemu(name, driver))

    def changed(self, disk: int, since: str | None = None) -> list[tuple[int, int]]:
        return self.disks[disk].changed(since)

    def read(self, disk: int, extents: list[tuple[int, int]]) -> bytes:
        data = b"".join(self.disks[disk].read(offset, length) for offset, length in extents)
        expected = sum(length for _, length in extents)
        if len(data) != expected:
            raise RuntimeError(f"expected {expected} bytes at {extents[0][0]}, got {len(data)}")
        return data

    def checksum(self, disk: int, extents: list[tuple[int, int]]) -> str:
        return hashlib.sha256(self.read(disk, extents)).hexdigest()

    def write(self, disk: int, extents: list[tuple[int, int]], data: bytes) -> None:
        done = 0
        for offset, length in extents:
            self.disks[disk].write(offset, data[done : done + length])
            done += length

    def flush(self, disk: int) -> None:
        self.disks[disk].flush()

    def close(self, disk: int) -> None:
        self.disks.pop(disk).close()


def answer(work: Callable[..., Any], number: int, arguments: dict[str, Any]) -> tuple[dict[str, Any], bytes]:
    try:
        result = work(**arguments)
    except Exception as error:
        return {"id": number, "error": str(error) or type(error).__name__}, b""
    return ({"id": number, "size": len(result)}, result) if isinstance(result, bytes) else ({"id": number, "result": result}, b"")


def send(answers: queue.Queue[tuple[dict[str, Any], bytes]]) -> None:
    """In a thread of its own, so that a dead connection holds up nothing."""
    with open(sys.stdout.fileno(), "wb", closefd=False) as output:
        output.write(b"\nready\n")
        while True:
            output.flush()
            head, data = answers.get()
            output.write(json.dumps(head).encode() + b"\n")
            output.write(data)


def serve(session: Session) -> None:
    answers: queue.Queue[tuple[dict[str, Any], bytes]] = queue.Queue()
    threading.Thread(target=send, args=(answers,), daemon=True).start()
    with ThreadPoolExecutor(THREADS) as threads:
        signal.alarm(SILENT_SECONDS)
        for line in sys.stdin.buffer:
            signal.alarm(SILENT_SECONDS)
            if line == b"\n" or not line.endswith(b"\n"):
                continue
            request = json.loads(line)
            size = request.pop("size", 0)
            if size:
                request["data"] = sys.stdin.buffer.read(size)
                if len(request["data"]) < size:
                    return
            work = threads.submit(answer, getattr(session, request.pop("do")), request.pop("id"), request)
            work.add_done_callback(lambda done: answers.put(done.result()))


def main() -> None:
    endings = signal.SIGALRM, signal.SIGHUP, signal.SIGINT, signal.SIGTERM
    for each in endings:
        signal.signal(each, lambda number, _: sys.exit(f"ended by signal {number}"))
    session = Session()
    with session.undo:
        try:
            serve(session)
        finally:
            for each in endings:
                signal.signal(each, signal.SIG_IGN)
            for disk in session.disks.values():
                disk.close()


main()
