"""Writes backups into images: for a restore, and for the nightly sample."""

import random
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any

import layers
import rbd
from inventory import Cloud
from luks import HEADER, change_key
from pieces import AHEAD, PIECE, Extent, ahead, all_regions, changes, pieces
from pools import PREFIX, RESTORING, Pools
from repository import AT_ONCE

type Json = dict[str, Any]

SAMPLE_REGIONS = 8


def fill(image: Any, stored: str, disk: Json, regions: list[int]) -> None:
    """`stored` is the folder of its snapshot."""
    files = layers.regions_of(disk["layers"])
    with ThreadPoolExecutor(AT_ONCE * AHEAD) as writers, ThreadPoolExecutor(AT_ONCE) as readers:

        def one(region: int) -> None:
            layers.apply(image, region, [f"{stored}/disks/{disk['folder']}/{name}" for name in files.get(region, [])], writers)

        for _ in ahead(readers, one, regions):
            pass
    image.flush()


def target_of(cloud: Cloud, id: str, disk: Json, volume: str | None) -> tuple[str, str, str | None]:
    """Pool, image and key. Without a volume, it is the server's own disk."""
    if volume:
        return cloud.destination(volume, bool(disk["key"]))
    host = (cloud.server(id) or {}).get("OS-EXT-SRV-ATTR:host")
    if not (pool := cloud.config["hosts"].get(host, {}).get("pool")):
        raise OSError(f"{disk['name']} is no longer in Ceph. Fix: restore it beside the original")
    return pool, disk["rbd"], None


def restore(cloud: Cloud, pools: Pools, stored: str, id: str, entry: Json, volumes: dict[str, str | None], in_place: bool) -> None:
    """In place, all disks get their backup or none does. If this is killed, the next run goes on, and has the same way back."""
    disks = [disk for disk in entry["disks"] if disk["id"] in volumes]
    with ExitStack() as stack:
        images = []
        for disk in disks:
            pool, name, key = target_of(cloud, id, disk, volumes[disk["id"]])
            stack.enter_context(pools.lease(name))
            with pools.image(pool, name, read_only=True) as image:
                is_ours = not in_place or any(each["name"] == RESTORING for each in image.list_snaps())
                # Ceph lists a restore that was killed for another 30 s.
                if not is_ours and any(True for _ in image.watchers_list()):
                    raise OSError(f"{disk['name']} is in use. Fix: stop all servers that have it, and run the command again")
                if image.size() < disk["bytes"] - (HEADER if key else 0):
                    raise OSError(
                        f"{disk['name']}: expected {disk['bytes']} bytes, got {image.size()}. Fix: restore it beside the original"
                    )
            images.append((stack.enter_context(pools.image(pool, name)), key))
        kept = [image for image, _ in images if in_place]
        for image in kept:
            if all(each["name"] != RESTORING for each in image.list_snaps()):
                image.create_snap(RESTORING)
        try:
            for disk, (image, key) in zip(disks, images, strict=True):
                if image.size() < disk["bytes"]:
                    image.resize(disk["bytes"])
                fill(image, stored, disk, list(all_regions(image.size())))
                if key and key != disk["key"]:
                    change_key(image, disk["key"], key)
        except Exception:
            for image in kept:
                image.rollback_to_snap(RESTORING)
            for image in kept:
                image.remove_snap(RESTORING)
            raise
        for image in kept:
            image.remove_snap(RESTORING)


def abandon(cloud: Cloud, pools: Pools, id: str, entry: Json, volumes: dict[str, str | None]) -> None:
    for disk in (each for each in entry["disks"] if each["id"] in volumes):
        pool, name, _ = target_of(cloud, id, disk, volumes[disk["id"]])
        with pools.lease(name), pools.image(pool, name) as image:
            if any(each["name"] == RESTORING for each in image.list_snaps()):
                image.rollback_to_snap(RESTORING)
                image.remove_snap(RESTORING)


def compare(pools: Pools, stored: str, disk: Json) -> int:
    """Restores a part of it into an image, and compares that with the snapshot that its backup was read from. Returns the bytes."""
    filled = list(layers.regions_of(disk["layers"]))
    empty = [each for each in all_regions(disk["bytes"]) if each not in filled]
    regions = random.sample(filled, min(len(filled), SAMPLE_REGIONS)) + random.sample(empty, min(len(empty), 1))
    pool, name = pools.pool(disk["pool"]), f"{PREFIX}sample-{random.getrandbits(32):08x}"
    rbd.RBD().create(pool, name, disk["bytes"])
    try:
        with pools.image(disk["pool"], name) as copy, pools.view(disk) as original, ThreadPoolExecutor(AHEAD) as threads:
            fill(copy, stored, disk, regions)

            def check(piece: Extent) -> int:
                if copy.read(*piece) != original.read(*piece):
                    raise OSError(f"the backup of {disk['name']} differs from the disk after byte {piece[0]}")
                return piece[1]

            extents = [extent for region in regions for image in (original, copy) for extent in changes(image, region, None)]
            objects = sorted({offset - offset % PIECE for offset, _ in pieces(extents)})
            return sum(ahead(threads, check, [(start, min(PIECE, disk["bytes"] - start)) for start in objects]))
    finally:
        rbd.RBD().remove(pool, name)
