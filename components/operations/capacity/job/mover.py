"""Plans and makes the moves of balance.py, one at a time and only while nothing else goes on."""

import fcntl
import json
import subprocess
import sys
import time
from itertools import islice
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import urlopen

import balance
import failures
from model import Cloud
from specs import Json
from tables import Records

REST_SECONDS = 3600
# Proxmox's: a short peak moves nothing.
ROUNDS = 3
# More are the next run's.
MOST_MOVES = 50
# `up` renews its note each minute.
UP_SECONDS = 180
# The reasons for which instance HA and move_servers.py disable a host that they are emptying.
BUSY = ("openstack-ha: evacuating", "openstack-ha: no answer on the tunnel network", "openstack-ha: reboot")


def processor_time(config: Json) -> dict[str, float] | None:
    if not config["prometheus"]:
        return None
    with urlopen(f"{config['prometheus']}?{urlencode({'query': 'openstack_ha:server_cpu_cores'})}", timeout=30) as answer:
        return {each["metric"]["server"]: float(each["value"][1]) for each in json.load(answer)["data"]["result"]} or None


def other_work(cloud: Cloud, config: Json) -> str | None:
    note = Path(config["up_note"])
    if note.exists() and time.time() - note.stat().st_mtime < UP_SECONDS:
        return "up is changing the cloud"
    if Path(config["closed"]).exists():
        return "the cloud is closed after a restore"
    for name, host in sorted(cloud.hosts.items()):
        why = host.closed or ""
        if any(each in why for each in BUSY) or (config["moves"]["reason"] in why and cloud.on[name]):
            return f"{name} is {why}"
    for server in cloud.servers.values():
        if (server.task or "").startswith(("migrating", "resize_")):
            return f"the server {server.id} is moving"
    if config["backups"] and json.loads(subprocess.check_output([config["backups"], "status"], timeout=120)).get("running"):
        return "servers are being backed up"
    return None


def plan(config: Json) -> Json:
    records = Records(config)
    with records.connection:
        cloud, resting = records.cloud(), records.lately_moved(REST_SECONDS)
    cores = processor_time(config)
    cases = failures.losses(cloud, config["spare_hosts"], config["rooms"])
    steps = list(islice(balance.moves(cloud, cores, resting, cases), MOST_MOVES))
    spreads = (balance.Loads(each, cores).spread() for each in (cloud, steps[-1][1] if steps else cloud))
    before, after = (dict(zip(balance.WHAT, each, strict=True)) for each in spreads)
    listed = [
        {
            **{"id": move.server.id, "name": move.server.name, "project": move.server.project},
            **{"from": move.source, "to": move.destination, "reason": balance.WHAT[move.reason]},
            **{"before": move.before, "after": move.after, "isUrgent": move.is_urgent()},
        }
        for move, _ in steps
    ]
    spread = {"before": before, "after": after}
    return {"moves": listed, "spread": spread, "isMeasured": cores is not None, "waitsFor": other_work(cloud, config)}


def apply(config: Json, planned: list[Json]) -> str | None:
    """Nova's scheduler checks each destination too. Returns what it has stopped for."""
    # It takes 50 MB of memory.
    import move_servers

    nova = move_servers.Nova(config["moves"], config["password"], False)
    # One controller's lock is enough: each sees the move of another in Nova's records.
    with open(config["balance_lock"], "w", encoding="utf-8") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return "another balancing runs"
        requests: Json = {}
        for move in planned:
            records = Records(config, requests)
            with records.connection:
                cloud = records.cloud()
            if work := other_work(cloud, config):
                return work
            server, host = cloud.servers.get(move["id"]), cloud.hosts[move["to"]]
            cases = failures.losses(cloud, config["spare_hosts"], config["rooms"])
            is_same = server and server.host == move["from"] and balance.is_movable(server) and not host.closed
            if not (server and is_same and balance.takes(cloud, host, server) and balance.keeps_reserve(cloud, server, host.name, cases)):
                print(f"skipped {move['id']}: it or {host.name} has changed", flush=True)
                continue
            try:
                move_servers.Host(nova, move["from"]).move({"id": server.id}, "os-migrateLive", move_servers.LIVE, host.name)
            except move_servers.Refusal as error:
                sys.exit(" ".join(str(error).split()))
            print(f"moved {server.id} from {move['from']} to {host.name}", flush=True)
    return None


def due(config: Json) -> None:
    """One round of the timer."""
    rounds = Path(config["rounds_note"])
    has_vip = subprocess.check_output(["ip", "-brief", "address", "show", "to", config["vip"]], timeout=10)
    found = plan(config) if has_vip else None
    if not found or found["waitsFor"] or not any(move["isUrgent"] for move in found["moves"]):
        rounds.unlink(missing_ok=True)
        return
    count = int(rounds.read_text()) + 1 if rounds.exists() else 1
    rounds.write_text(str(count % ROUNDS))
    if count == ROUNDS and (work := apply(config, found["moves"])):
        print(f"stopped, because {work}")
