#!/usr/bin/python3
"""Run the checks and notices on standard input, and write their results as metrics for the node exporter.

Usage: checks.py FOLDER SECONDS

All run once in SECONDS. In between, each call repeats the checks that failed, so that a short fault causes no alert.
"""

import json
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

# Of one topic. Users decide how many of their requests are stuck.
MOST_NOTICES = 20


def series(name: str, **labels: str) -> str:
    texts = (f"{key}={json.dumps(printable(text), ensure_ascii=False)}" for key, text in labels.items())
    return f"{name}{{{','.join(texts)}}}"


def printable(text: str) -> str:
    return "".join(letter if letter.isprintable() else " " for letter in text[:300])


def metrics(results: list[Any]) -> dict[str, str | float]:
    failed = [each for each in results if each["stage"] == "verify" and each["differences"]]
    found: dict[str, str | float] = {"checks_failed": len(failed)}
    for each in failed:
        found[series("check_failed", service=each["service"], text=each["differences"][0]["found"])] = 1
    topics = []
    for line in (line for each in results if each["stage"] == "notices" for line in each["facts"]):
        kind, topic, text = line.split("\t")
        if kind == "attention":
            topics.append(topic)
            if topics.count(topic) <= MOST_NOTICES:
                found[series("attention", topic=topic, text=text)] = 1
        elif kind == "usage":
            found[series("used_ratio", what=topic)] = text
        elif kind == "metric":
            found[topic] = text
    return found


def ask(documents: list[Any]) -> list[Any]:
    done = subprocess.run(["openstack-ha-step", "--check"], input=json.dumps(documents), stdout=subprocess.PIPE, text=True, check=False)
    return list(json.loads(done.stdout))


def write(file: Path, text: str) -> None:
    new = file.with_suffix(".new")
    new.write_text(text)
    new.replace(file)


def main(folder: Path, seconds: int) -> None:
    documents, now = json.load(sys.stdin), time.time()
    try:
        last = json.loads((folder / "last.json").read_text())
    except (FileNotFoundError, ValueError):
        # A power cut may have left it empty.
        last = None
    if not last or last["documents"] != documents or not 0 <= now - last["time"] < seconds:
        last = {"documents": documents, "time": now, "results": ask(documents)}
    elif failed := [i for i, each in enumerate(last["results"]) if each["differences"]]:
        for i, result in zip(failed, ask([documents[i] for i in failed]), strict=True):
            last["results"][i] = result
    write(folder / "last.json", json.dumps(last))
    found = metrics(last["results"]) | {"checks_due_time_seconds": int(now) + 2 * seconds}
    write(folder / "checks.prom", "".join(f"openstack_ha_{name} {value}\n" for name, value in sorted(found.items())))


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
