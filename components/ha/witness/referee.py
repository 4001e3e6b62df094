#!/usr/bin/python3
"""Make all clusters choose the same room (docs/decisions/0076).

Usage: referee.py FILE

If the link between the rooms is cut and both reach the witness, each cluster would find a majority in a room of its own choice, or
change between them. So the witness stops talking to the room that Corosync has lost its vote in, until that room has it again.
"""

import json
import re
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

Config = dict[str, Any]

# A controller that starts is alone for a moment.
LOOKS = 3
# The entries end by themselves, so nothing outlasts this program.
IGNORE = """
table inet openstack_ha_referee {
    set hosts { type ipv4_addr; timeout 60s; elements = { %s } }
    chain ignore {
        type filter hook input priority raw;
        tcp dport %d accept
        ip saddr @hosts drop
    }
}
"""
FORGET = "table inet openstack_ha_referee\ndelete table inet openstack_ha_referee\n"


def run(*command: str, text: str = "") -> str:
    return subprocess.run(command, input=text, stdout=subprocess.PIPE, text=True, check=True, timeout=20).stdout


def votes() -> dict[int, str]:
    """ACK or NACK, by Corosync's node id. A node that is off, or still waits, has neither."""
    nodes = re.split(r"Node ID (?=\d+:)", run("corosync-qnetd-tool", "-l"))[1:]
    found = {int(node.partition(":")[0]): re.search(r"Vote:.*?\b(N?ACK)\b", node) for node in nodes}
    return {node: vote[1] for node, vote in found.items() if vote}


def loser(rooms: dict[str, Config]) -> str | None:
    given = votes()
    of = {name: {given[node] for node in room["nodes"] if node in given} for name, room in rooms.items()}
    has_winner = any("ACK" in each for each in of.values())
    return next((name for name, each in of.items() if has_winner and each == {"NACK"}), None)


def main() -> None:
    losers: list[str | None] = []
    ignored = None
    while True:
        time.sleep(1)
        # A new host needs no restart.
        config = json.loads(Path(sys.argv[1]).read_text(encoding="utf-8"))
        try:
            losers = [*losers[1 - LOOKS :], loser(config["rooms"])]
        except subprocess.SubprocessError as error:
            print(error, flush=True)
            continue
        room = losers[-1] if losers.count(losers[-1]) == LOOKS else None
        if room:
            run("nft", "--file", "-", text=FORGET + IGNORE % (", ".join(config["rooms"][room]["addresses"]), config["port"]))
        elif ignored:
            run("nft", "--file", "-", text=FORGET)
        if room != ignored:
            print(f"the rooms are apart: {room} has lost" if room else f"{ignored} takes part again", flush=True)
        ignored = room


if __name__ == "__main__":
    main()
