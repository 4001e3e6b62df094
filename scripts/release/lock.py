#!/usr/bin/env python3
"""Print a lock file for a release of OpenStack."""

import argparse
import re
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from installer import HERE, uv_pip  # noqa: E402

PIN = re.compile(r"^([\w.-]+)==([^\s;]+)", re.MULTILINE)
# Data, with a date for a version.
DATED = {"certifi", "pytz", "tzdata"}


def fixes_of(lock: str, services: set[str]) -> list[str]:
    """Let services move within their release, and libraries by their last number: upstream tests no other versions together."""
    return [
        f"{name}>={version}" + ("" if name in services | DATED else f",=={'.'.join(version.split('.')[:2])}.*")
        for name, version in PIN.findall(lock)
    ]


def resolve(wanted: Path, limits: list[str], options: list[str]) -> str:
    with tempfile.NamedTemporaryFile("w") as file:
        print(*limits, sep="\n", file=file, flush=True)
        try:
            return uv_pip("compile", wanted, "--constraints", file.name, "--generate-hashes", "--no-header", "--no-annotate", *options)
        except SystemExit as error:
            # A locked version that was withdrawn without a successor must not block all other fixes. uv takes it only by its number.
            yanked = re.findall(r"(\S+==\S+)\s+was\s+yanked", str(error))
            locked = {limit.split(",")[0].replace(">=", "==") for limit in limits}
            kept = [pin for pin in yanked if pin in locked and pin not in limits]
            if not kept:
                raise
    print(f"warning: {', '.join(kept)} stays, though PyPI has withdrawn it: there is no successor", file=sys.stderr)
    return resolve(wanted, limits + kept, options)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release")
    parser.add_argument("--until", help="leave out what was published after this time")
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--constraints", type=Path, help="upper-constraints.txt of openstack/requirements, for a first lock file")
    source.add_argument("--fixes", type=Path, help="a lock file to bring up to date")
    given = parser.parse_args()
    wanted = HERE / f"{given.release}.in"
    services = {name for name, _ in PIN.findall(wanted.read_text())}
    if given.fixes:
        limits = fixes_of(given.fixes.read_text(), services)
    else:
        limits = [line for line in given.constraints.read_text().splitlines() if line.split("=")[0] not in services]
    pins = resolve(wanted, limits, ["--exclude-newer", given.until] if given.until else [])
    print(f"# OpenStack {given.release}\n{pins}", end="")


if __name__ == "__main__":
    main()
