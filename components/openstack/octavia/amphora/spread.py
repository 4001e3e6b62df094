#!/usr/bin/python3
"""Give each pair of amphorae one in each room. Octavia only asks Nova for two hosts.

Usage: spread.py FILE    FILE has the room of each compute host

It migrates one standby live at each run. That also parts the pairs that were rebuilt while a room was lost.
"""

import json
import random
import sys
from pathlib import Path

from balancers import Cloud

HOST = "OS-EXT-SRV-ATTR:host"
PAIRS = "SELECT balancer FROM working WHERE state = 'ACTIVE' AND needed = 2 AND live = 2 AND present = 2"


def main() -> None:
    rooms = json.loads(Path(sys.argv[1]).read_text(encoding="utf-8"))
    cloud = Cloud()
    services = cloud.ask("GET", "compute", "/os-services?binary=nova-compute")["services"]
    usable = [each["host"] for each in services if each["status"] == "enabled" and each["state"] == "up" and each["host"] in rooms]
    pairs = cloud.select(PAIRS)
    # One that can't move must not hold up the others.
    for pair in random.sample(pairs, len(pairs)):
        servers = {each.role: cloud.server(each) for each in cloud.amphorae(pair.balancer)}
        if not all(each and each["status"] == "ACTIVE" and not each["OS-EXT-STS:task_state"] for each in servers.values()):
            continue
        taken = {rooms.get(each[HOST]) for each in servers.values()}
        elsewhere = [host for host in usable if rooms[host] not in taken]
        if elsewhere and "BACKUP" in servers:
            host = random.choice(elsewhere)
            print(f"moving the standby of the load balancer {pair.balancer} to {host}, in the other room")
            action = {"os-migrateLive": {"host": host, "block_migration": "auto"}}
            cloud.ask("POST", "compute", f"/servers/{servers['BACKUP']['id']}/action", action)
            return


if __name__ == "__main__":
    main()
