#!/usr/bin/python3
"""Backups of servers and volumes, on a controller. Usage: server_backup.py FILE COMMAND

    due           back up what is due, if this controller has the internal VIP. The timer runs this
    now           back up the servers and volumes of a JSON list on standard input, or all if it is empty
    check         restore and compare a sample, and remove old backups
    notices       print lines for `status`
    status        print the job's notes, as JSON
    index         print what each backup has, as JSON
    show BACKUP   print what a restore has to know, as JSON
    restore       write disks of a backup, as the JSON on standard input says
    abandon       give those disks the data that they had before an unfinished restore
    sweep         remove all snapshots of the job from Ceph

docs/decisions/0074 explains the design.
"""

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import bring_back
import schedule
from apis import has_vip
from cluster import Busy, end_with_connection
from inventory import Cloud
from job import Job
from pools import Pools
from repository import CATALOGUE, Repository, checked, is_whole, tag_of

type Json = dict[str, Any]


def stored_catalogue(stored: str, snapshot: str) -> Json:
    return checked(Path(stored, snapshot, CATALOGUE).read_text(encoding="utf-8"))


def index(repository: Repository) -> list[Json]:
    def backup(snapshot: Json, catalogue: Json) -> Json:
        items = {
            id: {key: entry[key] for key in ("kind", "name", "time", "state")}
            | {"project": catalogue["projects"].get(entry["project"], {}).get("name", entry["project"]), "projectId": entry["project"]}
            | {"disks": [{key: disk[key] for key in ("id", "name", "bytes")} for disk in entry["disks"]]}
            for id, entry in catalogue["items"].items()
        }
        return {"id": snapshot["id"], "cloud": snapshot["hostname"], "policy": tag_of(snapshot, "policy"), "items": items}

    with repository.mounted() as stored:
        found = [each for each in repository.snapshots() if is_whole(each) and Path(stored, each["id"]).exists()]
        return [backup(each, stored_catalogue(stored, each["id"])) | {"time": each["time"]} for each in found]


def show(repository: Repository, snapshot: str) -> Json:
    catalogue = repository.catalogue(snapshot)
    for disk in (disk for entry in catalogue["items"].values() for disk in entry["disks"]):
        del disk["layers"]
        disk["encrypted"] = bool(disk.pop("key"))
    return catalogue


def hide_mounts() -> None:
    """They then end with this process, however it ends."""
    os.unshare(os.CLONE_NEWNS)
    subprocess.run(["mount", "--make-rslave", "/"], check=True)


def main(file: str, command: str, *words: str) -> bool:
    config = json.loads(Path(file).read_text(encoding="utf-8"))
    if command == "due" and not has_vip(config):
        return True
    # Before Ceph starts its threads.
    hide_mounts()
    if command != "due":
        end_with_connection()
    repository = Repository(config["restic"])
    if command in ("index", "show"):
        print(json.dumps(index(repository) if command == "index" else show(repository, *words)))
        return True
    cloud, pools, now = Cloud(config), Pools(config), time.time()
    notes = pools.notes()
    match command:
        case "notices":
            for line in schedule.notices(config, notes, now):
                print(*(" ".join(part.split()) for part in line), sep="\t")
        case "status":
            for item in notes.get("items", {}).values():
                item["overdue"] = schedule.is_overdue(config, notes, item, now)
            print(json.dumps(notes))
        case "restore":
            wish = json.load(sys.stdin)
            with repository.mounted() as stored:
                entry = stored_catalogue(stored, wish["backup"])["items"][wish["item"]]
                bring_back.restore(cloud, pools, f"{stored}/{wish['backup']}", wish["item"], entry, wish["volumes"], wish["inPlace"])
        case "abandon":
            wish = json.load(sys.stdin)
            bring_back.abandon(cloud, pools, wish["item"], repository.catalogue(wish["backup"])["items"][wish["item"]], wish["volumes"])
        case "sweep":
            with pools.lease("the backups"):
                if problems := pools.sweep(set()):
                    raise OSError("; ".join(problems[:3]))
        case "check":
            with pools.lease("the backups"):
                job = Job(cloud, pools, repository)
                job.open()
                return job.check()
        case "now":
            chosen = json.load(sys.stdin)
            with pools.lease("the backups"):
                return Job(cloud, pools, repository).run(chosen)
        case "due" if notes.get("running") or schedule.has_work(config, notes, now):
            try:
                with pools.lease("the backups"):
                    Job(cloud, pools, repository).run(None)
            except Busy as error:
                print(error)
    return True


if __name__ == "__main__":
    # At once, and before FUSE would take these signals. What it leaves is removed by the next run.
    for each in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(each, lambda number, _: os._exit(128 + number))
    try:
        status = 0 if main(*sys.argv[1:]) else 1
    except (OSError, LookupError) as error:
        print(error, file=sys.stderr)
        status = 2
    sys.stdout.flush()
    # Without waiting for Ceph's threads.
    os._exit(status)
