"""Gives all disks of a server a snapshot of the same moment. Its host holds it still meanwhile (components/operations/server-hold)."""

import json
import socket
import ssl
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from typing import Any

import rbd
from inventory import Item
from pools import RESTORING, Pools

type Json = dict[str, Any]

# Ceph's monitors number the snapshots. They answer at once only if they have changed nothing for a second.
MONITOR_SECONDS = 1.1
# Nova's states in which no QEMU has the disks.
OFF = ("stopped", "suspended", "shelved", "shelved_offloaded")


def connect(config: Json, host: str) -> socket.socket:
    address, hold = config["hosts"][host]["address"], config["hold"]
    connection = socket.create_connection((address, hold["port"]), timeout=hold["seconds"])
    if not hold["identity"]:
        return connection
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(hold["trust"])
    context.load_cert_chain(hold["identity"])
    return context.wrap_socket(connection, server_hostname=address)


@contextmanager
def held(config: Json, item: Item, images: list[str]) -> Iterator[Json]:
    """Yields how the server is held. At the end, that also has the seconds for which it was."""
    if item.kind == "volume" or item.record["OS-EXT-STS:vm_state"] in OFF:
        yield {"state": "off"}
        return
    # Also for a single disk: Ceph would lock out a server that runs, but doesn't answer a request for a snapshot.
    host = item.record["OS-EXT-SRV-ATTR:host"]
    with connect(config, host) as connection, connection.makefile("rw") as stream:

        def ask(request: Json) -> Json:
            print(json.dumps(request), file=stream, flush=True)
            answer: Json = json.loads(stream.readline() or '{"error": "it has let the server go too early"}')
            if "error" in answer:
                raise OSError(f"{host}: {answer['error']}")
            return answer

        hold = ask({"server": item.id, "images": images})
        yield hold
        hold |= ask({})


def expanded(pools: Pools, item: Item) -> list[Json]:
    """Only Ceph knows how many ephemeral disks a server has."""
    disks = []
    for disk in item.disks:
        if disk.get("nova") != "ephemeral":
            disks.append(disk)
            continue
        for name in sorted(rbd.RBD().list(pools.pool(disk["pool"]))):
            if name.startswith((f"{disk['rbd']}.eph", f"{disk['rbd']}.local")):
                disks.append(disk | {"id": name, "name": f"{item.name}-{name.rpartition('.')[2]}", "rbd": name})
    return disks


def snapshot(config: Json, pools: Pools, item: Item, name: str) -> tuple[list[Json], Json]:
    """Returns its disks, each with the id and size of its image, and how it was held."""
    task = item.record.get("OS-EXT-STS:task_state") or item.record.get("migration_status") or ""
    if task not in ("", "success", "error"):
        raise OSError(f"it was busy ({task})")
    for volume in item.volumes:
        if volume["status"] in ("creating", "downloading", "restoring-backup", "retyping", "reverting", "maintenance", "deleting"):
            raise OSError(f"its volume {volume['name'] or volume['id']} was {volume['status']}")
    disks = expanded(pools, item)
    with ExitStack() as stack:
        images = [stack.enter_context(pools.image(disk["pool"], disk["rbd"])) for disk in disks]
        if any(each["name"] == RESTORING for image in images for each in image.list_snaps()):
            raise OSError("a restore of it is unfinished: repeat it, or end it with --abandon")
        threads = stack.enter_context(ThreadPoolExecutor(len(images)))
        if item.kind == "server" and item.record["OS-EXT-STS:vm_state"] not in OFF:
            time.sleep(MONITOR_SECONDS)
        with held(config, item, [f"{disk['pool']}/{disk['rbd']}" for disk in disks]) as hold:
            hold["time"] = time.time()
            list(threads.map(lambda image: image.create_snap(name), images))
        sizes = [next(each["size"] for each in image.list_snaps() if each["name"] == name) for image in images]
        return [
            disk | {"image": image.id(), "snapshot": name, "bytes": size} for disk, image, size in zip(disks, images, sizes, strict=True)
        ], hold
