"""Writes a copy into a standby's images. It counts only once all disks have their snapshot, and the record names that."""

import secrets
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import layers
import rbd
from here import PREFIX, Site, is_standby
from link import Link
from luks import HEADER
from pieces import PIECE, all_regions, changes

type Json = dict[str, Any]


def incoming(link: Link) -> Iterator[tuple[int, int, bytes | None]]:
    while (head := layers.RECORD.unpack(link.read(layers.RECORD.size)))[0] != b"e":
        kind, offset, length = head
        if kind not in (b"w", b"z") or length > PIECE:
            raise OSError("expected a piece of a disk, got something else")
        yield offset, length, link.read(length) if kind == b"w" else None


def new_image(site: Site, id: str, offered: Json) -> Json:
    pool = site.config["backends"].get(offered["type"], site.config["ceph"]["volumes"])
    name = f"{PREFIX}{id}-{secrets.token_hex(4)}"
    # First, so that none is forgotten.
    site.records.change(id, lambda record: record | {"images": [*record.get("images", []), [pool, name]]})
    rbd.RBD().create(site.pools.pool(pool), name, offered["bytes"])
    with site.pools.image(pool, name) as image:
        return {"id": name, "pool": pool, "image": image.id()}


def target(site: Site, id: str, record: Json, key: str, offered: Json) -> tuple[Json, bool]:
    """Returns where the disk goes, and whether the changes are enough."""
    own = record["disks"].get(key)
    follows = offered["follows"] and site.has(own, record["set"])
    if not record["server"]:
        return (own if follows else new_image(site, id, offered)), follows
    if not own:
        raise OSError(f"its standby has no disk for {offered['name']}. Fix: as admin there, delete the standby, and it is copied again")
    volume = None if own.get("nova") else site.cloud.volume(own["id"])
    if volume and offered["bytes"] > (volume["size"] << 30) + (HEADER if volume["encrypted"] else 0):
        raise OSError(f"{offered['name']} has outgrown its standby's. Fix: as admin there, extend the volume {own['id']}")
    return own, follows


def write(site: Site, link: Link, disk: Json, size: int, base: str | None) -> None:
    if base:
        # It may have a part of an interrupted copy.
        site.reset(disk, base)
    with site.image(disk) as image:
        # Only a standby's own disk has older data.
        for region in [] if base else all_regions(image.size()):
            for extent in changes(image, region, None):
                image.write_zeroes(*extent)
        if image.size() != size:
            image.resize(size)
        layers.write_all(image, incoming(link), site.threads)
        image.flush()


def tidy(site: Site, id: str) -> None:
    """Removes the snapshots and images that neither the copy nor a test needs. An image stays while a volume is its clone."""
    record = site.records.get(id)
    pinned = record.get("pinned") or {"disks": {}, "set": None}
    used = [*record["disks"].values(), *pinned["disks"].values()]
    for disk in [] if record["active"] else used:
        site.keep_only(disk, record["set"], pinned["set"])
    for pool, name in [each for each in record.get("images", []) if all(each[1] != disk["id"] for disk in used)]:
        with suppress(rbd.ImageHasSnapshots, rbd.ImageBusy):
            with suppress(rbd.ImageNotFound):
                with site.pools.image(pool, name, read_only=True) as image:
                    disk = {"pool": pool, "image": image.id()}
                site.keep_only(disk)
                rbd.RBD().remove(site.pools.pool(pool), name)
            site.records.change(id, without_image(name))


def without_image(name: str) -> Any:
    return lambda record: record | {"images": [each for each in record["images"] if each[1] != name]}


def receive(site: Site, link: Link, request: Json) -> None:
    id = request["id"]

    def as_standby(record: Json) -> Json:
        if record.get("active") or (record.get("epoch", 0) > request["epoch"] and not record["dropped"]):
            raise OSError("it runs the server itself")
        new: Json = {"active": False, "disks": {}, "server": None, "set": None, "since": time.time(), "time": None}
        return new | record | dict(request["about"]) | {"dropped": None, "epoch": request["epoch"], "every": request["every"]}

    with site.working_on(id):
        record = site.records.change(id, as_standby)
        server = record["server"] and site.cloud.server(record["server"])
        if server and not is_standby(server):
            raise OSError("its standby hasn't stopped yet")
        if record["server"] and not server:
            record = site.records.update(id, disks={}, server=None, set=None, time=None)
        elif server:
            record = site.records.update(id, disks=site.own_disks(record))
        tidy(site, id)
        link.say({"set": record["set"]})
        copy = link.hear()
        targets = {key: target(site, id, record, key, each) for key, each in copy["source"]["disks"].items()}
        # Nothing could undo a part of that.
        is_torn = record.get("is_torn") or (bool(server) and not all(site.has(disk, record["set"]) for disk, _ in targets.values()))
        site.records.update(id, is_torn=is_torn, is_written=True)
        link.say({"follows": {key: follows for key, (_, follows) in targets.items()}})
        for key, (disk, follows) in targets.items():
            write(site, link, disk, copy["source"]["disks"][key]["bytes"], record["set"] if follows else None)
        for disk, _ in targets.values():
            with site.image(disk) as image:
                image.create_snap(copy["set"])
        # A standby keeps a disk that was detached at the other site.
        disks = (record["disks"] if server else {}) | {key: disk for key, (disk, _) in targets.items()}
        # A failover may have begun meanwhile, with the copy before.
        site.records.change(id, lambda now: as_standby(now) | copy | {"disks": disks, "is_torn": False})
        link.say({})
        tidy(site, id)
