#!/usr/bin/python3
"""Give Keystone the token keys of this week. All controllers derive the same ones from the plan's keys, without asking each other."""

import argparse
import base64
import fcntl
import hmac
import itertools
import json
import os
import sys
import time
from pathlib import Path

WEEK = 7 * 86400
# A token lasts a week at most, and services accept it for two days more.
WEEKS_BACK = 2
# Keystone encrypts with the key that has the highest number. This is above all of keystone.fernet.version.
PRIMARY = 10_000_000


def read(folder: Path) -> dict[int, str]:
    return {int(file.name): file.read_text() for file in folder.iterdir() if file.name.isdigit() and not file.is_symlink()}


def write(file: Path, text: str, group: int) -> None:
    new = file.with_name(f"{file.name}.new")
    new.unlink(missing_ok=True)
    with os.fdopen(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o640), "w") as out:
        out.write(text)
        out.flush()
        os.fchown(out.fileno(), -1, group)
        os.fsync(out.fileno())
    new.replace(file)


def derive(key: str, week: int) -> str:
    return base64.urlsafe_b64encode(hmac.digest(key.encode(), f"week {week}".encode(), "sha256")).decode()


def install(folder: Path, primary: str, wanted: set[str]) -> None:
    """Keystone reads the folder for each request, so a key that stays keeps its file."""
    present, group = read(folder), folder.stat().st_gid
    top = max(present, default=0)
    if top < PRIMARY or present[top] != primary:
        write(folder / str(max(PRIMARY, top + 1)), primary, group)
    free = (number for number in itertools.count() if number not in present)
    for key in sorted(wanted - {primary, *present.values()}):
        write(folder / str(next(free)), key, group)
    for number, key in present.items():
        if key not in wanted:
            (folder / str(number)).unlink()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("roots", "repository", "state"):
        parser.add_argument(name, type=Path)
    parser.add_argument("--use", action="store_true", help="all controllers accept the weekly keys by now")
    parser.add_argument("--check", action="store_true", help="change nothing, and end with 1 if there is work")
    parser.add_argument("--now", type=float, default=time.time())
    args = parser.parse_args()
    fcntl.flock(os.open(args.repository, os.O_RDONLY), fcntl.LOCK_EX)
    roots, present, week = read(args.roots), read(args.repository), int(args.now // WEEK)

    # Releases without weekly keys gave Keystone the plan's keys themselves. Their tokens stay valid.
    saved = json.loads(args.state.read_text()) if args.state.exists() else None
    state = saved or {"weekly_since": None if set(roots.values()) & set(present.values()) else 0}
    if args.use and state["weekly_since"] is None:
        state = {"weekly_since": week}
    since = state["weekly_since"]

    # Next week's are for a controller whose clock is ahead.
    wanted = {derive(key, each) for key in roots.values() for each in range(week - WEEKS_BACK, week + 2)}
    if since is None or week <= since + WEEKS_BACK:
        wanted.update(roots.values())
    primary = roots[max(roots)] if since is None else derive(roots[max(roots)], week)
    if state == saved and set(present.values()) == wanted and present[max(present)] == primary:
        return 0
    if args.check:
        return 1
    write(args.state, json.dumps(state), -1)
    install(args.repository, primary, wanted)
    return 0


if __name__ == "__main__":
    sys.exit(main())
