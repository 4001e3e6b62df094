"""Backs up the servers and volumes of one policy."""

import json
import secrets
import time
from collections.abc import Generator, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import layers
import moment
from folder import LOST, File
from inventory import Cloud, Item
from pieces import AHEAD, Pace, parent_of
from pools import PREFIX, Pools
from repository import AT_ONCE, CATALOGUE, FORMAT, Repository

type Json = dict[str, Any]

# A batch ends with a usable backup. So a first backup of many days keeps its progress.
BATCH_GIB = 500
# Snapshots of disks that no server uses, which Ceph's monitors number together.
IDLE_AT_ONCE = 16


def paths(entry: Json) -> dict[str, int]:
    return {f"disks/{disk['folder']}/{name}": size for disk in entry["disks"] for name, size in disk["layers"].items()}


def used_by(records: Json, networking: dict[str, list[Json]]) -> Json:
    """What a server's ports refer to. It may be deleted while this is still the server's newest backup."""
    ports = records.get("ports", [])
    ids = {each for port in ports for each in (port["id"], port["network_id"], *port["security_groups"])}
    keys = {"floatingips": "port_id", "networks": "id", "security-groups": "id", "subnets": "network_id"}
    return {kind: [each for each in networking[kind] if each[key] in ids] for kind, key in keys.items()} if ports else {}


class Series:
    """The backups of a policy. `entries` describes the newest of each server and volume."""

    def __init__(self, cloud: Cloud, pools: Pools, repository: Repository, tags: list[str], newest: str | None) -> None:
        self.cloud, self.pools, self.repository, self.tags, self.newest = cloud, pools, repository, tags, newest
        self.entries: dict[str, Json] = repository.catalogue(newest)["items"] if newest else {}
        self.errors: dict[str, str] = {}
        self.pace = Pace(cloud.config["read_mib"] << 20)
        self.threads = ThreadPoolExecutor(AT_ONCE * AHEAD)
        self.quotas: dict[str, Json] = {}

    def snapshots(self) -> set[tuple[str, str, str]]:
        """Those in Ceph that the next backups follow."""
        return {(disk["pool"], disk["image"], disk["snapshot"]) for entry in self.entries.values() for disk in entry["disks"]}

    def batches(self, items: list[Item]) -> Iterator[list[Item]]:
        batch: list[Item] = []
        unread = 0
        for item in sorted(items, key=lambda each: each.id not in self.entries):
            batch.append(item)
            if item.id not in self.entries:
                unread += sum(each["size"] for each in item.volumes) + item.record.get("flavor", {}).get("disk", 0)
            if unread >= BATCH_GIB:
                yield batch
                batch, unread = [], 0
        if batch or not items:
            yield batch

    def content(self, disk: Json, region: int, since: str | None) -> Generator[bytes]:
        with self.pools.view(disk) as image:
            parent = parent_of(image)
            yield from layers.encode(image, region, since, self.threads, self.pace)
        # Nothing tells a reader that its snapshot or its parent is gone. It then reads zeros.
        with self.pools.view(disk) as image:
            if parent_of(image) != parent:
                raise OSError(f"its disk {disk['name']} was flattened meanwhile")

    def begin(self, item: Item, run: str, before: dict[str, Json]) -> tuple[Json, dict[str, File]] | None:
        """Takes the snapshots. Returns its entry and its new files, or None if it is deleted."""
        if not (now := self.cloud.fresh(item)):
            return None
        self.cloud.judge(now, {})
        if now.unprotected:
            raise OSError(now.unprotected)
        # Each server of a shared volume has a moment of its own.
        shared = {each["id"] for each in now.volumes if each["multiattach"]}
        disks, hold = moment.snapshot(self.cloud.config, self.pools, now, f"{PREFIX}{run}" + (f"-{item.id}" if shared else ""))
        keys = {each["id"]: self.cloud.key(each) for each in now.volumes}
        files: dict[str, File] = {}
        for disk in disks:
            disk |= {"folder": disk["id"] + (f"-{item.id}" if disk["id"] in shared else ""), "key": keys.get(disk["id"])}
            old = before.get(disk["folder"])
            with self.pools.view(disk) as image:
                follows = (
                    old is not None
                    and (old["pool"], old["image"]) == (disk["pool"], disk["image"])
                    and old["bytes"] <= disk["bytes"]
                    and any(each["name"] == old["snapshot"] for each in image.list_snaps())
                )
                stored, since = (old["layers"], old["snapshot"]) if old and follows else ({}, None)
                kept, new = layers.plan(image, stored, since, run)
            disk["layers"] = kept | dict.fromkeys(new)
            files |= {f"disks/{disk['folder']}/{name}": File(content=partial(self.content, disk, *how)) for name, how in new.items()}
        entry = {"kind": now.kind, "name": now.name, "project": now.project, "disks": disks, "records": self.cloud.records(now), **hold}
        return entry, files

    def begin_all(self, batch: list[Item], run: str) -> dict[str, tuple[Json, dict[str, File]]]:
        before = {disk["folder"]: disk for entry in self.entries.values() for disk in entry["disks"]}

        def attempt(item: Item) -> tuple[Json, dict[str, File]] | None:
            try:
                return self.begin(item, run, before)
            except Exception as error:
                self.errors[item.id] = str(error) or type(error).__name__
                return None

        begun = {item.id: attempt(item) for item in batch if item.kind == "server"}
        volumes = [item for item in batch if item.kind == "volume"]
        with ThreadPoolExecutor(IDLE_AT_ONCE) as threads:
            begun |= zip((item.id for item in volumes), threads.map(attempt, volumes), strict=True)
        return {id: each for id, each in begun.items() if each}

    def back_up(self, batch: list[Item], members: set[str], projects: dict[str, Json]) -> list[Item]:
        """Returns those with a new backup. The others of `members` keep their former one."""
        run = time.strftime("%Y%m%dT%H%M%SZ-", time.gmtime()) + secrets.token_hex(2)
        begun = self.begin_all(batch, run)
        networking = self.cloud.networking()
        files = {path: File(size) for entry in self.entries.values() for path, size in paths(entry).items()}
        new = {path: file for _, own in begun.values() for path, file in own.items()}
        files |= new
        # Only afterwards is it known which disks could be read. A second snapshot then lists those, and reads nothing.
        parent = self.repository.save(files, self.newest, self.tags[:1], is_backup=False) if files else self.newest

        def problem(entry: Json) -> str | None:
            return next(
                (files[path].error or "restic hasn't read it" for path in paths(entry) if files[path].error or files[path].size is None),
                None,
            )

        entries = {id: entry for id, entry in self.entries.items() if id in members}
        for id in [id for id, entry in entries.items() if problem(entry)]:
            self.errors[id] = LOST
            del entries[id]
        done = []
        for item in (each for each in batch if each.id in begun):
            entry = begun[item.id][0]
            if error := problem(entry):
                self.errors[item.id] = error
                continue
            for disk in entry["disks"]:
                disk["layers"] = {name: files[f"disks/{disk['folder']}/{name}"].size for name in disk["layers"]}
            entry["records"] |= used_by(entry["records"], networking)
            entries[item.id] = entry
            self.errors.pop(item.id, None)
            done.append(item)
        self.commit(entries, parent, networking, projects)
        return done

    def commit(self, entries: dict[str, Json], parent: str | None, networking: Json, projects: dict[str, Json]) -> None:
        for project in {entry["project"] for entry in entries.values()} & projects.keys() - self.quotas.keys():
            self.quotas[project] = self.cloud.quotas(project)
        # A server's own are in its entry.
        ports = [each for each in networking["ports"] if not each["device_owner"].startswith("compute:")]
        catalogue = {
            "format": FORMAT,
            "items": entries,
            "networking": networking | {"ports": ports},
            "projects": {id: each | {"quotas": self.quotas.get(id)} for id, each in projects.items()},
        }
        text = json.dumps(catalogue, sort_keys=True).encode()
        files = {path: File(size) for entry in entries.values() for path, size in paths(entry).items()}
        files[CATALOGUE] = File(content=lambda: (each for each in [text]), changed=time.time_ns())
        self.newest, self.entries = self.repository.save(files, parent, self.tags, is_backup=True), entries
