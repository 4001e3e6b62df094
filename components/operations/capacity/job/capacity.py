#!/usr/bin/python3
"""How much room the cloud has, also after a failure, and how to even it out.

Usage: capacity.py FILE VERB

  report    JSON for ./cloud capacity
  why       the same for --why. Standard input is the server's name, as JSON
  notices   lines for notices.sh
  restart   for instance HA. Standard input has the lost hosts. It prints where their servers go, the first to start first
  serve     answer Nova's scheduler: see reserve.py
  moves     JSON for ./cloud balance
  move      make the moves on standard input
  due       one round of automatic balancing
"""

import gc
import json
import subprocess
import sys
from pathlib import Path

import failures
import mover
import pymysql
import report
import reserve
from model import Cloud
from specs import Json
from tables import Records


def restart(cloud: Cloud, lost: list[str]) -> dict[str, str]:
    moves = failures.restart(cloud, frozenset(lost)).moves
    return {id: moves[id] for id in sorted(moves, key=lambda id: failures.rank(cloud.servers[id]), reverse=True)}


def look(config: Json, verb: str) -> None:
    records = Records(config)
    cloud = records.cloud()
    if verb == "notices":
        for line in report.notices(cloud, config):
            print(*line, sep="\t")
    elif verb == "report":
        print(json.dumps(report.report(cloud, records.flavors(), config)))
    elif verb == "why":
        print(json.dumps([report.why(cloud, each, config) for each in records.named(json.load(sys.stdin))]))
    else:
        print(json.dumps(restart(cloud, json.load(sys.stdin))))


def main() -> None:
    # Each look makes some objects for each server, and none of them is in a cycle.
    gc.set_threshold(200_000)
    config = json.loads(Path(sys.argv[1]).read_text())
    try:
        match sys.argv[2]:
            case "notices" | "report" | "restart" | "why" as verb:
                look(config, verb)
            case "serve":
                reserve.serve(config)
            case "moves":
                print(json.dumps(mover.plan(config)))
            case "move":
                if work := mover.apply(config, json.load(sys.stdin)):
                    sys.exit(f"stopped, because {work}. Fix: try again later")
            case "due":
                mover.due(config)
            case _:
                sys.exit(__doc__)
    except (OSError, pymysql.MySQLError, subprocess.SubprocessError) as error:
        sys.exit(f"expected answers of MariaDB, Prometheus and the backups, got: {error}. Fix: see ./cloud status")


if __name__ == "__main__":
    main()
