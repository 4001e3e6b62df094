#!/usr/bin/env python3
"""Print a lock file for a release of OpenStack."""

import argparse
import functools
import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
from advisories import PIN, Advisory, UnreachedError, advisories, left_open, numbers  # noqa: E402
from fixes import concerns, try_fix  # noqa: E402
from installer import HERE, uv_pip  # noqa: E402

LEAST = re.compile(r"^([\w.-]+)>=(\d[\w.]*)", re.MULTILINE)
# Data, with a date for a version.
DATED = {"certifi", "pytz", "tzdata"}
# The packages that we patch.
PATCHED = {
    file.split("/")[0].replace("_", "-")
    for patch in json.loads((HERE.parent / "lib/patched.json").read_text()).values()
    for file in patch["expects"]
    if not patch.get("onlyDebian")
}

# A name and a version.
Least = list[tuple[str, str]]


@functools.cache
def warn(text: str) -> None:
    """Print it once."""
    print(f"warning: {text}", file=sys.stderr)


def fixes_of(lock: str, services: set[str], least: Least) -> list[str]:
    """Let services move within their release, and libraries by their last number: upstream tests no other versions together.

    A library moves further only to reach a version in `least`.
    """
    versions = dict(PIN.findall(lock))
    for name, version in least:
        versions[name] = max(versions.get(name, version), version, key=numbers)
    return [
        f"{name}>={version}" + ("" if name in services | DATED else f",=={'.'.join([*version.split('.'), '0'][:2])}.*")
        for name, version in versions.items()
    ]


def resolve(wanted: str, limits: list[str], options: list[str]) -> str:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "wanted").write_text(wanted)
        Path(folder, "limits").write_text("\n".join(limits))
        files = [f"{folder}/wanted", "--constraints", f"{folder}/limits"]
        try:
            return uv_pip("compile", *files, "--generate-hashes", "--no-header", "--no-annotate", *options)
        except SystemExit as error:
            # A locked version that was withdrawn without a successor must not block all other fixes. uv takes it only by its number.
            yanked = re.findall(r"(\S+==\S+)\s+was\s+yanked", str(error))
            locked = {limit.split(",")[0].replace(">=", "==") for limit in limits}
            kept = [pin for pin in yanked if pin in locked and pin not in limits]
            if not kept:
                raise
    warn(f"{', '.join(kept)} stays, though PyPI has withdrawn it: there is no successor")
    return resolve(wanted, limits + kept, options)


@functools.cache
def misfit(name: str, version: str, patches: tuple[Path, ...]) -> str:
    """Why the site's patches or ours don't fit this version. Empty if they do."""
    if name not in PATCHED and not patches:
        return ""
    with tempfile.TemporaryDirectory() as site:
        uv_pip("install", "--no-deps", "--link-mode=copy", "--target", site, f"{name}=={version}")
        for file in patches:
            if concerns(Path(site), file) and (reason := try_fix(Path(site), file)):
                return reason
        done = subprocess.run([sys.executable, HERE.parent / "lib/patched.py", site], capture_output=True, text=True, check=False)
        return done.stderr.replace(f"{site}/", "").split(". Fix:")[0] + ". Fix: update openstack-ha" if done.returncode else ""


def held_back(before: dict[str, str], after: dict[str, str], patches: tuple[Path, ...]) -> list[str]:
    """The environment wouldn't build with such a version, and all other services would wait for their fixes."""
    held = []
    for name, version in before.items():
        if after.get(name, version) != version and (reason := misfit(name, after[name], patches)):
            warn(f"{name} stays at {version}. With {after[name]}, {reason}")
            held.append(f"{name}=={version}")
    return held


def first_fix(advisory: Advisory, version: str) -> Least:
    later = [each for each in advisory.fixed_in if numbers(each) > numbers(version)]
    return [(advisory.package, min(later, key=numbers))] if later else []


def with_advisories(lock: str, resolving: Callable[[Least], str], ask: Callable[[dict[str, str]], set[Advisory]]) -> str:
    """Raise each package to the first version that closes its advisories, if the others allow that. Comments name the rest."""
    versions = dict(PIN.findall(lock))
    found = ask(versions)
    least: Least = []
    for fix in sorted({fix for each in found for fix in first_fix(each, versions[each.package])}):
        try:
            lock = resolving([*least, fix])
            least.append(fix)
        except SystemExit:
            warn(f"{fix[0]} {fix[1]} has a fix, and doesn't fit this release's other packages")
    now = dict(PIN.findall(lock))
    changed = {name: version for name, version in now.items() if versions.get(name) != version}
    left = {each for each in found if each.package in now and each.package not in changed} | ask(changed)
    lines = sorted(f"{each.package} {now[each.package]} has {each.name}" for each in left)
    for line in lines:
        warn(f'{line}. Fix: see "Carry a patch" in docs/updates.md')
    return "".join(f"# Open: {line}\n" for line in lines) + lock


def brought_up_to_date(lock: str, wanted: str, options: list[str], patches: tuple[Path, ...], patched: list[str]) -> str:
    services = {name for name, _ in PIN.findall(wanted)}

    def resolving(more: Least) -> str:
        limits = fixes_of(lock, services, LEAST.findall(wanted) + more)
        while True:
            found = resolve(wanted, limits, options)
            held = held_back(dict(PIN.findall(lock)), dict(PIN.findall(found)), patches)
            if not held:
                return found
            limits += held

    try:
        newest = resolving([])
    except SystemExit as error:
        # The lock file can be newer than the state of Debian's archive that a site's mirror has.
        if not options or "No solution found" not in str(error):
            raise
        options = []
        newest = resolving([])
        warn("OpenStack's packages move to today's versions: the lock file needs some that the index didn't have at the given time")
    try:
        return with_advisories(newest, resolving, lambda versions: left_open(versions, advisories(versions), patched))
    except UnreachedError as error:
        warn(f"OpenStack's packages were not checked against PyPI's advisories: {error}. Fix: read https://security.openstack.org/")
    return "# Not checked against advisories.\n" + with_advisories(newest, resolving, lambda versions: left_open(versions, set(), patched))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release")
    parser.add_argument("--until", help="leave out what was published after this time")
    parser.add_argument("--with", dest="more", action="append", default=[], metavar="PACKAGE", help="add this one")
    parser.add_argument("--patch", type=Path, action="append", default=[], metavar="FILE", help="take no version that this doesn't fit")
    parser.add_argument("--patched", action="append", default=[], metavar="CVE", help="the site has a patch for this one")
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--constraints", type=Path, help="upper-constraints.txt of openstack/requirements, for a first lock file")
    source.add_argument("--fixes", type=Path, help="a lock file to bring up to date")
    given = parser.parse_args()
    wanted = "\n".join([(HERE / f"{given.release}.in").read_text(), *given.more])
    options = ["--exclude-newer", given.until] if given.until else []
    if given.fixes:
        pins = brought_up_to_date(given.fixes.read_text(), wanted, options, tuple(given.patch), given.patched)
    else:
        free = {name for name, _ in PIN.findall(wanted) + LEAST.findall(wanted)}
        limits = [line for line in given.constraints.read_text().splitlines() if line.split("=")[0].lower() not in free]
        pins = resolve(wanted, limits, options)
    print(f"# OpenStack {given.release}\n{pins}", end="")


if __name__ == "__main__":
    main()
