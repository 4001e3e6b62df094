"""The advisories that PyPI has for versions of packages. It takes them from OSV, which has those of GitHub and of Python's own database."""

import json
import os
import re
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple


class Advisory(NamedTuple):
    package: str
    # Its CVE, if it has one.
    name: str
    fixed_in: tuple[str, ...]


class UnreachedError(Exception):
    """A mirror may have the packages without their advisories."""


def listed(package: str, version: str) -> list[Any]:
    index = re.sub(r"(/simple)?/*$", "", os.getenv("PIP_INDEX_URL") or "https://pypi.org", count=1)
    # Not in a message: a mirror's address can have a password.
    try:
        with urllib.request.urlopen(f"{index}/pypi/{package}/{version}/json", timeout=30) as answer:
            return list(json.load(answer)["vulnerabilities"])
    except (OSError, ValueError, KeyError) as error:
        raise UnreachedError(f"the package index has none for {package} ({getattr(error, 'code', type(error).__name__)})") from error


def of_version(package: str, version: str) -> set[Advisory]:
    found = {}
    for each in listed(package, version):
        names = sorted([each["id"], *(each.get("aliases") or [])], key=lambda name: (not name.startswith("CVE-"), name))
        fixes = tuple(fix for fix in each.get("fixed_in") or [] if re.fullmatch(r"\d+(\.\d+)*", fix))
        if not each.get("withdrawn") and re.fullmatch(r"[\w-]+", names[0]):
            found[names[0]] = Advisory(package, names[0], fixes)
    return set(found.values())


def advisories(versions: dict[str, str]) -> set[Advisory]:
    """Raise UnreachedError unless all packages were checked."""
    pins = list(versions.items())
    # One first, so that an index without advisories gets one request.
    found = of_version(*pins[0]) if pins else set()
    with ThreadPoolExecutor(8) as pool:
        return found.union(*pool.map(lambda pin: of_version(*pin), pins[1:]))
