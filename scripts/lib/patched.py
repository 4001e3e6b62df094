#!/usr/bin/python3
"""Fail if what we patch in OpenStack has changed. Usage: patched.py SITE_PACKAGES [PATCH...]

A patch of something that was renamed would do nothing, and its protection would be gone. This reads the sources, and imports nothing.
By default, it checks the patches of the packages that are there. docs/patches.md says what each is for.
"""

import json
import re
import sys
from pathlib import Path

# From components/release/patch-table.ts. For each patch, by file: what it relies on. White space doesn't count.
TABLE = json.loads(Path(__file__).with_suffix(".json").read_text(encoding="utf-8"))


def patches_for(site: str) -> list[str]:
    return [
        name
        for name, patch in TABLE.items()
        if any(Path(site, file.split("/")[0]).is_dir() for file in patch["expects"])
        and (Path(site).name == "dist-packages" or not patch.get("onlyDebian"))
    ]


def dense(text: str) -> str:
    return re.sub(r"\s", "", text)


def main(site: str, *patches: str) -> None:
    for patch in patches or patches_for(site):
        expected = TABLE[patch]["expects"]
        # A patch for two services may find only one of them on a host.
        here = {name: parts for name, parts in expected.items() if Path(site, name.split("/")[0]).is_dir()}
        for name, parts in (here or expected).items():
            file = Path(site, name)
            source = dense(file.read_text(encoding="utf-8")) if file.exists() else ""
            for part in parts:
                if dense(part) not in source:
                    sys.exit(f"the patch {patch} expected `{part}` in {file}, got other code. Fix: update openstack-ha, or undo the update")


if __name__ == "__main__":
    main(*sys.argv[1:])
