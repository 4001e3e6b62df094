#!/usr/bin/python3
"""The disks that users have deleted, on a controller. Usage: undelete.py FILE COMMAND

due                      remove those whose time is up, if this controller has the internal VIP. The timer runs this
empty                    remove all
list                     print them, as JSON
copy POOL IMAGE VOLUME   write one into a new volume
"""

import json
import os
import subprocess
import sys
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any

import rbd
from apis import Apis, has_vip, wish
from cluster import Cluster, end_with_connection
from keystoneauth1.exceptions import ClientException
from luks import change_key
from pieces import AHEAD, Extent, ahead, all_regions, bounds, changes, pieces

type Json = dict[str, Any]

# As in scripts/lib/patches/keep_deleted.py.
PREFIX, NOTE = "openstack-ha-deleted-", "openstack-ha.deleted"
# A project's property.
CHOICE = "keep_deleted"
# Cinder's clone of a volume depends on a snapshot of the original, which has the clone's name and this.
CLONE = ".clone_snap"
# The note of one whose removal has begun.
GOING: Json = {"time": 0, "wanted": False, "project": None}
# Chosen: what each run frees of the cluster while one OSD is nearly full.
NEARLY_FULL_SHARE = 0.02


def deleted(cluster: Cluster) -> list[Json]:
    """The oldest first."""
    found = []
    for pool in cluster.config["logins"]:
        for name in rbd.RBD().list(cluster.pool(pool)):
            if name.startswith(PREFIX):
                about = GOING
                with suppress(rbd.ImageNotFound, KeyError), cluster.image(pool, name, read_only=True) as image:
                    about = json.loads(image.metadata_get(NOTE)) | {"bytes": image.size()}
                found.append(about | {"pool": pool, "image": name})
    return sorted(found, key=lambda each: each["time"])


def drop_snapshot(image: Any, name: str) -> None:
    if image.is_protected_snap(name):
        image.unprotect_snap(name)
    image.remove_snap(name)


def has_clones(image: Any, snapshot: str) -> bool:
    image.set_snap(snapshot)
    try:
        return any(True for _ in image.list_children2())
    finally:
        image.set_snap(None)


def remove(cluster: Cluster, pool: str, name: str) -> None:
    """One that has clones stays until they are gone."""
    with suppress(rbd.ImageNotFound, rbd.ImageBusy, rbd.ImageHasSnapshots):
        original = None
        # What an interrupted removal has left can't be opened.
        with suppress(rbd.ImageNotFound), cluster.image(pool, name) as image:
            # An undelete has it open too.
            if len(list(image.watchers_list())) > 1:
                return
            image.metadata_set(NOTE, json.dumps(GOING))
            for each in list(image.list_snaps()):
                if each["namespace"] == rbd.RBD_SNAP_NAMESPACE_TYPE_USER and not has_clones(image, each["name"]):
                    drop_snapshot(image, each["name"])
            original = image.parent_info()
        rbd.RBD().remove(cluster.pool(pool), name)
        if original and original[2].endswith(CLONE):
            release(cluster, *original)


def release(cluster: Cluster, pool: str, name: str, snapshot: str) -> None:
    with cluster.image(pool, name) as original:
        drop_snapshot(original, snapshot)
    # Cinder's own name for a deleted volume that has clones.
    if name.endswith(".deleted") and not name.startswith(PREFIX):
        rbd.RBD().rename(cluster.pool(pool), name, f"{PREFIX}0-{name}")


def surpluses(cluster: Cluster, percent: int) -> Iterator[tuple[float, dict[str, float]]]:
    """For each class of Ceph's disks: the bytes that have to become free, and how many of them a byte takes in each pool there."""

    def ask(command: str) -> Any:
        status, answer, error = cluster.login(cluster.config["volumes"]).mon_command(json.dumps({"prefix": command, "format": "json"}), b"")
        if status:
            raise OSError(f"ceph {command}: {error}")
        return json.loads(answer)

    used, is_nearly_full = ask("df"), any("FULL" in name for name in ask("health")["checks"])
    # A rule without a class has "", and uses all disks.
    rules = {
        rule["rule_id"]: {step["item_name"].partition("~")[2] for step in rule["steps"] if step["op"] == "take"}
        for rule in ask("osd crush rule dump")
    }
    classes = {each["pool_name"]: rules[each["crush_rule"]] for each in ask("osd dump")["pools"]}
    copies = {each["name"]: max(1, each["stats"]["bytes_used"] / (each["stats"]["stored"] or 1)) for each in used["pools"]}
    sizes = used["stats_by_class"] or {"": used["stats"]}
    fullest = max(sizes.values(), key=lambda each: each["total_used_raw_bytes"] / (each["total_bytes"] or 1))
    for name, size in sizes.items():
        least = size["total_bytes"] * NEARLY_FULL_SHARE if is_nearly_full and size is fullest else 0
        over = size["total_used_raw_bytes"] - size["total_bytes"] * percent / 100
        yield max(least, over), {pool: count for pool, count in copies.items() if classes[pool] & {"", name}}


def own_bytes(cluster: Cluster, disk: Json) -> int:
    """Without those of its parent."""
    total = 0

    def add(_offset: int, length: int, _exists: bool) -> None:
        nonlocal total
        total += length

    with cluster.image(disk["pool"], disk["image"], read_only=True) as image:
        image.diff_iterate(0, image.size(), None, add, include_parent=False, whole_object=True)
    return total


def unwanted_projects(apis: Apis) -> set[str]:
    """While Keystone is down, all are kept."""
    try:
        refusing = {id for id, project in apis.projects().items() if wish(project, CHOICE) in ("no", "none", "false", "off", "0")}
        # It has the amphorae.
        return refusing | {apis.session.get_project_id()}
    except ClientException as error:
        print(f"no projects: {error}")
        return set()


def purge(config: Json, cluster: Cluster) -> None:
    if not (disks := deleted(cluster)):
        return
    unwanted, kept = unwanted_projects(Apis(config)), set()
    for disk in disks:
        if disk["wanted"] and disk["project"] not in unwanted and time.time() < disk["time"] + 3600 * config["keep_hours"]:
            kept.add(disk["image"])
        else:
            remove(cluster, disk["pool"], disk["image"])
    for missing, copies in surpluses(cluster, config["full_percent"]):
        if missing > 0:
            there = [each for each in deleted(cluster) if each["image"] in kept and each["wanted"] and each["pool"] in copies]
            make_room(cluster, there, missing, copies)


def make_room(cluster: Cluster, disks: list[Json], missing: float, copies: dict[str, float]) -> None:
    """The project that keeps most loses its oldest. So no project pushes out the disks of another."""
    projects: dict[str, list[tuple[float, Json]]] = {}
    for disk in disks:
        projects.setdefault(disk["project"], []).append((own_bytes(cluster, disk) * copies[disk["pool"]], disk))
    # Ceph's figures lag behind a removal, so this counts by itself.
    while missing > 0 and any(projects.values()):
        size, disk = max(filter(None, projects.values()), key=lambda own: sum(size for size, _ in own)).pop(0)
        print(f"Ceph is filling up, so the deleted disk {disk['id']} goes now", flush=True)
        remove(cluster, disk["pool"], disk["image"])
        missing -= size


def deleted_passphrase(apis: Apis, secret: str) -> str:
    """Cinder has deleted it with the volume. Barbican keeps its rows until the nightly purge, and has no call that brings them back."""

    def mark(is_deleted: int) -> None:
        tables = {"secrets": "id", "encrypted_data": "secret_id", "secret_store_metadata": "secret_id"}
        changed = [
            f"UPDATE barbican.{table} SET deleted = {is_deleted} WHERE {key} = '{uuid.UUID(secret)}'" for table, key in tables.items()
        ]
        subprocess.run(["mariadb"], input=";".join(["BEGIN", *changed, "COMMIT"]), text=True, check=True)

    mark(0)
    try:
        for _ in range(10):
            # Another member of Galera may take a moment.
            with suppress(ClientException):
                return apis.passphrase(secret)
            time.sleep(1)
        return apis.passphrase(secret)
    finally:
        mark(1)


def copy(config: Json, cluster: Cluster, pool: str, name: str, volume: str) -> None:
    end_with_connection()
    apis = Apis(config)
    # Open for writing, which keeps the timer from removing it.
    with cluster.lease(volume), cluster.image(pool, name) as source, ThreadPoolExecutor(AHEAD) as threads:
        about = json.loads(source.metadata_get(NOTE))
        if not about["wanted"]:
            raise OSError(f"{name} is being removed")
        *place, key = apis.destination(volume, bool(about.get("key")))
        old_key = deleted_passphrase(apis, about["key"]) if key else None
        with cluster.image(place[0], place[1]) as target:

            def one(piece: Extent) -> None:
                data = source.read(*piece)
                if data != bytes(len(data)):
                    target.write(data, piece[0])
                if target.read(*piece) != data:
                    raise OSError(f"the copy differs from the deleted disk after byte {piece[0]}")

            if target.size() < source.size():
                target.resize(source.size())
            for region in all_regions(source.size()):
                target.write_zeroes(*bounds(region, target.size()))
                for _ in ahead(threads, one, pieces(changes(source, region, None))):
                    pass
            target.flush()
            if old_key and key:
                change_key(target, old_key, key)


def main(file: str, command: str, *words: str) -> None:
    config = json.loads(Path(file).read_text(encoding="utf-8"))
    if command == "due" and not has_vip(config):
        return
    cluster = Cluster(config)
    match command:
        case "due":
            purge(config, cluster)
        case "empty":
            # An original follows its clones.
            before = None
            while before != (disks := deleted(cluster)):
                for disk in (before := disks):
                    remove(cluster, disk["pool"], disk["image"])
        case "list":
            disks = [each | {"until": each["time"] + 3600 * config["keep_hours"]} for each in deleted(cluster) if each["wanted"]]
            print(json.dumps(disks))
        case "copy":
            copy(config, cluster, *words)


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except (OSError, ClientException) as error:
        print(error, file=sys.stderr)
        os._exit(2)
