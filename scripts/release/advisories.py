"""The advisories for versions of packages: those of advisories.toml, and those that PyPI takes from OSV.

Usage: advisories.py LOCK_FILE... It prints advisories.toml as JSON, and says which of them Debian and those files have.
"""

import base64
import json
import operator
import os
import re
import sys
import tomllib
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from pathlib import Path
from typing import Any, NamedTuple
from urllib.error import HTTPError
from urllib.parse import unquote_to_bytes, urlsplit

PIN = re.compile(r"^([\w.-]+)==([^\s;]+)", re.MULTILINE)
COMPARE = {"<": operator.lt, "<=": operator.le, "==": operator.eq, ">=": operator.ge}
SHIPPED: dict[str, Any] = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
DEBIAN: dict[str, str] = SHIPPED.pop("debian")


class Advisory(NamedTuple):
    package: str
    # Its name in advisories.toml, or else its CVE if it has one.
    name: str
    fixed_in: tuple[str, ...]


class UnreachedError(Exception):
    """A mirror may have the packages without their advisories."""


def numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)]


def within(version: str, ranges: str) -> bool:
    def holds(limit: str) -> bool:
        sign = limit.rstrip("0123456789.")
        return bool(COMPARE[sign](numbers(version), numbers(limit)))

    return any(all(map(holds, each.split())) for each in ranges.split(","))


def affected(entry: Any, versions: dict[str, str]) -> list[str]:
    """The packages that have this advisory of advisories.toml."""
    return [name for name, ranges in entry["affects"].items() if name in versions and within(versions[name], ranges)]


def left_open(versions: dict[str, str], listed_by_pypi: set[Advisory], patched: list[str]) -> set[Advisory]:
    """Those of a lock file that neither openstack-ha nor the site's patches close."""
    found = {each for each in listed_by_pypi if each.name not in patched}
    for name, entry in SHIPPED.items():
        cves = entry.get("cves", [name])
        has_verdict = ("closed" in entry or "unreachable" in entry) and not entry.get("only_debian")
        for package in affected(entry, versions):
            found = {each for each in found if each.package != package or each.name not in cves}
            if not has_verdict and not set(cves) <= set(patched):
                found.add(Advisory(package, name, tuple(re.findall(r"<([\d.]+)", entry["affects"][package]))))
    return found


def request_for(path: str) -> urllib.request.Request:
    index = urlsplit(re.sub(r"(/simple)?/*$", "", os.getenv("PIP_INDEX_URL") or "https://pypi.org", count=1))
    login, _, server = index.netloc.rpartition("@")
    request = urllib.request.Request(f"{index.scheme}://{server}{index.path}/{path}")
    if login:
        pair = unquote_to_bytes(login if ":" in login else f"{login}:")
        request.add_unredirected_header("Authorization", f"Basic {base64.b64encode(pair).decode()}")
    return request


def listed(package: str, version: str) -> list[Any]:
    try:
        with urllib.request.urlopen(request_for(f"pypi/{package}/{version}/json"), timeout=30) as answer:
            return list(json.load(answer)["vulnerabilities"])
    except HTTPError as error:
        got = f"HTTP {error.code}"
    except (OSError, HTTPException):
        # Not the error's text: a mirror's address can have a password.
        got = "no answer"
    except (ValueError, KeyError, TypeError):
        got = "an answer without them"
    raise UnreachedError(f"expected those of {package} from the package index, got {got}")


def of_version(package: str, version: str) -> set[Advisory]:
    # Several databases list the same CVE, and not each knows its fix.
    found: dict[str, set[str]] = {}
    for each in listed(package, version):
        name = min([each["id"], *(each.get("aliases") or [])], key=lambda name: (not name.startswith("CVE-"), name))
        if not each.get("withdrawn") and re.fullmatch(r"[\w-]+", name):
            found.setdefault(name, set()).update(fix for fix in each.get("fixed_in") or [] if re.fullmatch(r"\d+(\.\d+)*", fix))
    return {Advisory(package, name, tuple(sorted(fixes))) for name, fixes in found.items()}


def advisories(versions: dict[str, str]) -> set[Advisory]:
    """Raise UnreachedError unless all packages were checked."""
    pins = list(versions.items())
    # One first, so that an index without advisories gets one request.
    found = of_version(*pins[0]) if pins else set()
    with ThreadPoolExecutor(8) as pool:
        return found.union(*pool.map(lambda pin: of_version(*pin), pins[1:]))


def main(*files: str) -> None:
    # Ceph is Debian's in each release.
    locks = {Path(file).stem: {"ceph": DEBIAN["ceph"], **dict(PIN.findall(Path(file).read_text(encoding="utf-8")))} for file in files}
    for entry in SHIPPED.values():
        entry["in"] = {name: bool(affected(entry, versions)) for name, versions in locks.items()}
        entry["in"]["debian"] = "debian" not in entry and bool(affected(entry, DEBIAN))
    print(json.dumps({"advisories": SHIPPED, "debian": DEBIAN}))


if __name__ == "__main__":
    main(*sys.argv[1:])
