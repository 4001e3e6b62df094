"""OSSA-2026-052: the path of an access rule is text with wildcards. As a regular expression, it could run for years."""

import re
from typing import Any

from after_import import after_import


def matches(path: str, rule: str) -> bool:
    """`**` stands for any text. `*` and `{name}` stand for one or more characters other than a slash."""
    # The lengths of those beginnings of the path that the rule has matched so far.
    ends = {0}
    for part in re.findall(r"\*\*|\{[^}]*\}|[^{}]", rule):
        if part == "**":
            ends = set(range(min(ends), len(path) + 1))
        elif part[0] in "*{":
            starts, ends = ends, set()
            for i, character in enumerate(path):
                if character != "/" and (i in starts or i in ends):
                    ends.add(i + 1)
        else:
            ends = {i + 1 for i in ends if path.startswith(part, i)}
        if not ends:
            return False
    return len(path) in ends


@after_import("keystonemiddleware.auth_token")
def match_as_text(auth_token: Any) -> None:
    auth_token._path_matches = matches
