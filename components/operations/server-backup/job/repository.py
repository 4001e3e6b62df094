"""The repository of restic. A policy's backups are a series of its snapshots, each with a catalogue and the disks' files."""

import json
import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from typing import Any

import folder

CATALOGUE = "servers.json"
FORMAT = 1
TAG = "servers"
# Only this program sees what it mounts there.
WRITING, READING = "/run/openstack-ha-server-backup/new", "/run/openstack-ha-server-backup/stored"
# Files that restic reads at the same time.
AT_ONCE = 4
# restic has made a snapshot, but couldn't read all files.
INCOMPLETE = 3

type Json = dict[str, Any]


def tag_of(snapshot: Json, name: str) -> str | None:
    return next((tag.partition("=")[2] for tag in snapshot.get("tags", []) if tag.startswith(f"{name}=")), None)


def is_whole(snapshot: Json) -> bool:
    """A job that died can leave a snapshot that lacks files."""
    return tag_of(snapshot, "files") == str(snapshot.get("summary", {}).get("total_files_processed"))


def checked(text: str) -> Json:
    catalogue: Json = json.loads(text)
    if catalogue["format"] > FORMAT:
        raise OSError(f"expected a backup of format {FORMAT}, got {catalogue['format']}. Fix: update openstack-ha, and run ./cloud up")
    return catalogue


class Repository:
    def __init__(self, restic: str) -> None:
        # It must not outlive the job, whose lease would then be free.
        self.command = ["setpriv", "--pdeathsig=KILL", restic, "--retry-lock=10m", "--cache-dir=/var/cache/restic"]

    def run(self, *words: str, inside: str = "/", fine: int = 0) -> str:
        done = subprocess.run(["env", f"--chdir={inside}", *self.command, *words], capture_output=True, text=True, check=False)
        if done.returncode not in (0, fine):
            lines = done.stderr.strip().splitlines() or [f"exit code {done.returncode}"]
            raise OSError(f"restic {words[0]}: {next((line for line in lines if 'Fatal' in line), lines[-1])[:300]}")
        return done.stdout

    def snapshots(self) -> list[Json]:
        """The oldest first."""
        found: list[Json] = json.loads(self.run("snapshots", "--json", "--no-lock", f"--tag={TAG}")) or []
        return sorted(found, key=lambda each: datetime.fromisoformat(each["time"]))

    def catalogue(self, snapshot: str) -> Json:
        return checked(self.run("dump", snapshot, f"/{CATALOGUE}"))

    def save(self, files: dict[str, folder.File], parent: str | None, tags: list[str], is_backup: bool) -> str:
        """Returns the snapshot. If it is no backup, it may lack the files that have an error."""
        labels = [TAG, *tags, *([f"files={len(files)}"] if is_backup else [])]
        options = ["--json", "--quiet", "--no-scan", "--ignore-inode", f"--read-concurrency={AT_ONCE}", f"--tag={','.join(labels)}"]
        os.makedirs(WRITING, 0o700, exist_ok=True)
        with folder.mounted(files, WRITING):
            start = f"--parent={parent}" if parent else "--force"
            said = self.run("backup", *options, start, ".", inside=WRITING, fine=0 if is_backup else INCOMPLETE)
        return str(json.loads(said.splitlines()[-1])["snapshot_id"])

    @contextmanager
    def mounted(self) -> Iterator[str]:
        """Yields a folder that has each snapshot by its id."""
        os.makedirs(READING, 0o700, exist_ok=True)
        command = [*self.command, "mount", "--quiet", "--path-template=%I", READING]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as restic:
            while not os.path.ismount(READING):
                if restic.poll() is not None:
                    raise OSError(f"expected restic to mount the repository, got exit code {restic.returncode}")
                time.sleep(0.02)
            try:
                yield READING
            finally:
                # It ends then, and removes its lock.
                subprocess.run(["umount", "--lazy", READING], check=True)

    def expire(self, series: str, policies: dict[str, list[str]]) -> None:
        """Other clouds' backups stay, and so do those of a policy that the stack no longer has."""
        if broken := [each["id"] for each in self.snapshots() if tag_of(each, "series") == series and not is_whole(each)]:
            self.run("forget", *broken)
        for name, rules in policies.items():
            self.run("forget", f"--tag={TAG},series={series},policy={name}", "--group-by=", *rules)
        # The rest follows in the next nights.
        self.run("prune", "--max-unused=10%", "--max-repack-size=100G")
