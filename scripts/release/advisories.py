"""The advisories that PyPI has for versions of packages. It takes them from OSV, which has those of GitHub and of Python's own database."""

import base64
import json
import os
import re
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from typing import Any, NamedTuple
from urllib.error import HTTPError
from urllib.parse import unquote_to_bytes, urlsplit


class Advisory(NamedTuple):
    package: str
    # Its CVE, if it has one.
    name: str
    fixed_in: tuple[str, ...]


class UnreachedError(Exception):
    """A mirror may have the packages without their advisories."""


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
