"""One run of the job: the backups that are due, the nightly sample, and the removal of what is no longer needed."""

import random
import socket
import time
import uuid
from typing import Any

import bring_back
import rbd
import schedule
from inventory import Cloud, Item
from keystoneauth1.exceptions import ClientException
from pools import Pools
from repository import Repository, is_whole, tag_of
from take import Series

type Json = dict[str, Any]


def say(text: str) -> None:
    print(text, flush=True)


class Job:
    """Its caller holds the lease."""

    def __init__(self, cloud: Cloud, pools: Pools, repository: Repository) -> None:
        self.cloud, self.pools, self.repository, self.policies = cloud, pools, repository, cloud.config["policies"]
        # A cloud that is built again under the same name has another series, and so never expires the backups of the lost one.
        self.notes: Json = {"series": uuid.uuid4().hex, "since": time.time(), "ran": {}, "items": {}} | pools.notes()
        self.series: dict[str, Series] = {}

    def note(self, **values: Any) -> None:
        self.notes |= values
        self.pools.note(self.notes)

    def open(self) -> None:
        self.note()
        self.repository.run("unlock")
        own = [each for each in self.repository.snapshots() if is_whole(each) and tag_of(each, "series") == self.notes["series"]]
        newest = {tag_of(each, "policy"): each["id"] for each in own}
        for name in self.policies:
            tags = [f"series={self.notes['series']}", f"policy={name}"]
            self.series[name] = Series(self.cloud, self.pools, self.repository, tags, newest.get(name))

    def describe(self, items: list[Item], projects: dict[str, Json]) -> dict[str, Json]:
        before = self.notes["items"]

        def one(item: Item) -> Json:
            series = self.series.get(item.policy or "")
            good = series.entries.get(item.id, {}).get("time") if series else None
            old = before.get(item.id, {})
            error = old.get("error") if old.get("good") == good else None
            return {
                **{key: getattr(item, key) for key in ("kind", "name", "policy", "created", "unprotected", "remark")},
                "project": projects.get(item.project, {}).get("name", item.project),
                "good": good,
                "error": None if not series or item.unprotected else series.errors.get(item.id, error),
            }

        return {item.id: one(item) for item in items}

    def back_up(self, chosen: list[str] | None) -> bool:
        """Without a choice, what is due. An empty one means all. Returns whether all have their backup."""
        began, projects = time.time(), self.cloud.projects()
        items = self.cloud.items(projects)
        self.note(items=self.describe(items, projects))
        for name in chosen or []:
            found = [each for each in items if name in (each.id, each.name)]
            if not any(each.policy and not each.unprotected for each in found):
                reason = (found[0].unprotected or "it has no policy") if found else "there is no such server, or volume without one"
                raise LookupError(f"{name}: {reason}. Fix: see ./cloud server-backup status")
        for name, series in self.series.items():
            policy, members = self.policies[name], [each for each in items if each.policy == name]
            is_first = name not in self.notes["ran"]
            if chosen is None:
                due = [each for each in members if is_first or schedule.is_due(policy, self.notes["items"][each.id], began)]
            else:
                due = [each for each in members if not chosen or each.id in chosen or each.name in chosen]
            due, ids = [each for each in due if not each.unprotected], {each.id for each in members}
            # A run without work is a backup too, or the deleted servers in older ones would never expire.
            is_time = self.notes["ran"].get(name, 0) < schedule.last_moment(policy["at"], began)
            for batch in series.batches(due) if due or (is_time and series.newest and not chosen) else []:
                done = series.back_up(batch, ids, projects)
                self.note(items=self.describe(items, projects))
                for item in done:
                    self.announce(item, series.entries[item.id])
                self.sweep()
            for item in (each for each in members if each.id in series.errors):
                say(f"{item.name}: failed: {series.errors[item.id]}")
            if due:
                say(f"{name}: read {series.pace.read / 2**20:.0f} MiB")
            if not chosen:
                self.note(ran=self.notes["ran"] | {name: began})
        self.sweep()
        return not any(series.errors for series in self.series.values())

    def announce(self, item: Item, entry: Json) -> None:
        held = f" ({entry['state']} for {entry['seconds']:.2f} s)" if entry["state"] in ("frozen", "paused") else ""
        say(f"{item.name}: backed up{held}")
        try:
            self.cloud.publish(item, entry["time"])
        except ClientException as error:
            say(f"{item.name}: its properties don't show that: {error}")

    def sweep(self) -> None:
        problems = self.pools.sweep({snapshot for series in self.series.values() for snapshot in series.snapshots()})
        self.note(untidy="; ".join(problems[:3]) or None)

    def sample(self) -> str:
        choices = [(series, id) for series in self.series.values() for id in series.entries]
        random.shuffle(choices)
        # One that has failed is checked again, or the next night would hide it.
        for series, id in sorted(choices, key=lambda each: each[1] != self.notes.get("check", {}).get("failed")):
            entry = series.entries[id]
            try:
                for disk in entry["disks"]:
                    self.pools.view(disk).close()
            except rbd.ImageNotFound:
                continue
            self.notes["check"] = self.notes.get("check", {}) | {"failed": id}
            with self.repository.mounted() as stored:
                count = sum(bring_back.compare(self.pools, f"{stored}/{series.newest}", disk) for disk in entry["disks"])
            return f"{entry['name']}: restored {count / 2**20:.0f} MiB, which equal its disks"
        if choices:
            raise OSError("Ceph has no snapshot to compare a backup with: take a new backup first")
        return "there is no backup to compare"

    def check(self) -> bool:
        """Old backups go only after the newest has passed."""
        now = time.time()
        try:
            say(self.sample())
        except Exception as error:
            self.note(check=self.notes.get("check", {}) | {"error": str(error), "tried": now})
            say(f"the check has failed: {error}")
            return False
        self.note(check={"good": now, "tried": now})
        self.sweep()
        try:
            self.repository.expire(self.notes["series"], {name: each["keep"] for name, each in self.policies.items()})
        except OSError as error:
            self.note(untidy=str(error))
        if self.notes["untidy"]:
            say(f"old backups or snapshots weren't removed: {self.notes['untidy']}")
        return not self.notes["untidy"]

    def run(self, chosen: list[str] | None) -> bool:
        # Until its end, it counts as one that has died.
        self.note(running=socket.gethostname())
        try:
            self.open()
            self.note(tried=time.time(), error=None)
            is_good = self.back_up(chosen)
            if chosen is None and time.time() - self.notes.get("check", {}).get("tried", 0) > schedule.CHECK_SECONDS:
                is_good &= self.check()
        except LookupError:
            self.note(running=None)
            raise
        except Exception as error:
            self.note(running=None, tried=time.time(), error=str(error) or type(error).__name__)
            raise
        self.note(running=None)
        return is_good
