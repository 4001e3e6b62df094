#!/usr/bin/env python3
"""Print the open advisories of a lock file as JSON. Usage: still_open.py LOCK_FILE [PATCHED_CVE...]"""

import json
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from advisories import PIN, UnreachedError, advisories, left_open  # noqa: E402


def main(file: str, *patched: str) -> None:
    versions = dict(PIN.findall(Path(file).read_text(encoding="utf-8")))
    try:
        listed, is_checked = advisories(versions), True
    except UnreachedError:
        listed, is_checked = set(), False
    found = [{"name": each.name, "package": each.package} for each in sorted(left_open(versions, listed, list(patched)))]
    print(json.dumps({"advisories": found, "isChecked": is_checked}))


if __name__ == "__main__":
    main(*sys.argv[1:])
