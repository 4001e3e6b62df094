"""The job's side of Ceph: images and their snapshots, and its notes."""

import json
from contextlib import suppress
from typing import Any

import rados
import rbd
from cluster import Cluster

type Json = dict[str, Any]

# Begins the names of the job's snapshots, and of the image into which it restores a sample.
PREFIX = "openstack-ha-backup-"
# A disk has this snapshot while a restore overwrites it.
RESTORING = "openstack-ha-restore"
NOTES = "server-backup"


class Pools(Cluster):
    def view(self, disk: Json) -> Any:
        """A disk as it was at its backup. It holds up nobody, and stays readable under another name."""
        return rbd.Image(self.pool(disk["pool"]), image_id=disk["image"], snapshot=disk["snapshot"], read_only=True)

    def sweep(self, needed: set[tuple[str, str, str]]) -> list[str]:
        """Removes the job's snapshots that no next backup needs. Returns what has failed."""
        problems = []
        for name in self.config["logins"]:
            pool = self.pool(name)
            for each in [*rbd.RBD().list2(pool), *rbd.RBD().trash_list(pool)]:
                try:
                    with suppress(rbd.ImageNotFound):
                        self.tidy(name, each, set() if "deletion_time" in each else needed)
                except rbd.Error as error:
                    problems.append(f"{name}/{each['name']}: {error}")
        return problems

    def tidy(self, pool: str, entry: Json, needed: set[tuple[str, str, str]]) -> None:
        if entry["name"].startswith(PREFIX):
            rbd.RBD().remove(self.pool(pool), entry["name"])
            return
        with rbd.Image(self.pool(pool), image_id=entry["id"], read_only=True) as image:
            ours = [each["name"] for each in image.list_snaps() if each["name"].startswith(PREFIX)]
        for name in ours:
            if (pool, entry["id"], name) not in needed:
                with rbd.Image(self.pool(pool), image_id=entry["id"]) as image:
                    image.remove_snap(name)

    def notes(self) -> Json:
        try:
            return dict(json.loads(self.own.read(NOTES, 1 << 26) or "{}"))
        except rados.ObjectNotFound:
            return {}

    def note(self, notes: Json) -> None:
        self.own.write_full(NOTES, json.dumps(notes).encode())
