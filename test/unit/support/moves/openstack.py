"""Nova's API for move_servers.py, with its records in the file $NOVA. Like Nova, it answers an action before it has moved the server."""

import json
import os
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import parse_qsl

FILE = Path(os.environ["NOVA"])
HOST, TASK = "OS-EXT-SRV-ATTR:host", "OS-EXT-STS:task_state"
nova = json.loads(FILE.read_text())
ALLOWED = {"os-migrateLive": ("ACTIVE", "PAUSED"), "migrate": ("ACTIVE", "SHUTOFF"), "evacuate": ("SHUTOFF", "ERROR")}


def end_migrations():
    for move in [each for each in nova["migrations"] if each["status"] == "running"]:
        server = next(each for each in nova["servers"] if each["id"] == move["instance_uuid"])
        server[TASK], move["status"] = None, "error"
        if move["to"] not in nova["full"]:
            is_cold = move["migration_type"] == "migration"
            status = "VERIFY_RESIZE" if is_cold else "SHUTOFF" if move["migration_type"] == "evacuation" else "ACTIVE"
            server.update({HOST: move["to"], "status": status})
            move["status"] = "finished" if is_cold else "completed"


def act(server, action, options):
    if action == "confirmResize":
        server["status"] = "SHUTOFF"
        return 204
    source = next(each for each in nova["services"] if each["host"] == server[HOST])
    if server["status"] not in ALLOWED[action] or (action == "evacuate") != source.get("forced_down", False):
        return 409
    kind = {"os-migrateLive": "live-migration", "migrate": "migration", "evacuate": "evacuation"}[action]
    move = {"id": len(nova["migrations"]), "instance_uuid": server["id"], "source_compute": server[HOST], "migration_type": kind}
    nova["migrations"].append(move | {"status": "running", "to": options.get("host") or "cmp1"})
    server[TASK] = "migrating"
    return 202


def request(path, method, **options):
    path, _, query = path.partition("?")
    wanted = {{"host": HOST, "uuid": "id"}.get(key, key): value for key, value in parse_qsl(query) if key not in ("all_tenants", "binary")}
    kind, *rest = path.removeprefix("/").removeprefix("os-").split("/")
    status, text, body = 200, "", options["json"]
    if rest[1:] == ["os-volume_attachments"]:
        devices = next(each for each in nova[kind] if each["id"] == rest[0]).get("devices", [])
        text = json.dumps({"volumeAttachments": [{"device": each} for each in devices]})
    elif method == "GET":
        text = json.dumps({kind: [each for each in nova[kind] if wanted.items() <= each.items()]})
        if kind == "servers" and "id" in wanted:
            end_migrations()
    else:
        nova["asked"].append(f"{rest[0]} {json.dumps(body, separators=(',', ':'))}")
        found = next(each for each in nova[kind] if each["id"] == rest[0])
        if method == "PUT":
            found.update(({"disabled_reason": None} if "status" in body else {}) | body)
        else:
            status = act(found, *next(iter(body.items())))
    FILE.write_text(json.dumps(nova))
    return SimpleNamespace(status_code=status, text=text, json=lambda: json.loads(text))


def connect(**_):
    return SimpleNamespace(compute=SimpleNamespace(request=request))
