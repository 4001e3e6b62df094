"""Nova as far as instance-ha.py needs it: FOLDER/servers has a file for each server, with the name of its host.

FOLDER/details has what is special about servers, in JSON. FOLDER/HOST.service gets what was last said of a host.
"""

import os
import pathlib
import time
import types
from json import dumps, loads

FOLDER = os.environ["FOLDER"]
SERVERS = os.path.join(FOLDER, "servers")
SERVICES = {
    host: types.SimpleNamespace(
        id=host, host=host, status="enabled", state="up", disabled_reason=None, is_forced_down=False, updated_at=0,
        availability_zone="west" if host < "cmp4" else "east",
    )
    for host in os.environ["HOSTS"].split()
}
# A slow server's task takes this many seconds. Only a second later it is on the other host.
SLOW = 22
asked = {}
DETAILS = loads(pathlib.Path(FOLDER, "details").read_text(encoding="utf-8"))


def described(server, task):
    usual = {"metadata": {}, "vm_state": "active", "task_state": task, "power_state": 1, "image": {"id": "debian"}, "ephemeral": 0}
    found = types.SimpleNamespace(id=server, **{"name": server, "project_id": "a user's", "attached_volumes": [], **usual, **DETAILS.get(server, {})})
    found.root_device_name = "/dev/vda"
    found.flavor = types.SimpleNamespace(ephemeral=found.ephemeral, extra_specs=getattr(found, "extra_specs", {}))
    return found


def host_of(server):
    with open(os.path.join(SERVERS, server), encoding="utf-8") as file:
        return file.read()


class Compute:
    def get_project_id(self):
        return "service"

    def services(self, **_):
        for host in os.listdir(os.path.join(FOLDER, "reports")):
            SERVICES[host].updated_at = time.monotonic()
        return list(SERVICES.values())

    def servers(self, compute_host, **_):
        for server, since in asked.items():
            if time.monotonic() > since + SLOW + 1:
                self.move(server)
        found = [server for server in sorted(os.listdir(SERVERS)) if host_of(server) == compute_host]
        tasks = {server: "rebuild_spawning" for server, since in asked.items() if time.monotonic() < since + SLOW}
        return [described(server, tasks.get(server)) for server in found]

    def get(self, path, microversion="2.90"):
        found = {"migrations": []}
        if microversion == "2.96":
            found = {"server": {"pinned_availability_zone": DETAILS.get(path.split("/")[2], {}).get("zone")}}
        if path.endswith("/os-volume_attachments"):
            found = {"volumeAttachments": [{"device": each} for each in DETAILS.get(path.split("/")[2], {}).get("devices", [])]}
        return types.SimpleNamespace(json=lambda: found, status_code=200, raise_for_status=lambda: None)

    def move(self, server, host=None):
        host = host or next(name for name, service in SERVICES.items() if service.status == "enabled" and not service.is_forced_down)
        with open(os.path.join(SERVERS, server), "w", encoding="utf-8") as file:
            file.write(host)

    def put(self, path, json):
        service = SERVICES[path.rsplit("/", 1)[1]]
        service.is_forced_down = json.get("forced_down", service.is_forced_down)
        service.status = json.get("status", service.status)
        service.disabled_reason = json.get("disabled_reason", service.disabled_reason)
        service.updated_at = time.monotonic()
        pathlib.Path(FOLDER, f"{service.host}.service").write_text(dumps(vars(service)), encoding="utf-8")
        return types.SimpleNamespace(status_code=200)

    def post(self, path, json, microversion="2.90"):
        server = path.split("/")[2]
        with open(os.path.join(FOLDER, "actions"), "a", encoding="utf-8") as file:
            print(*json, server, *(["stopped"] if microversion == "2.95" else []), file=file)
        if os.path.exists(os.path.join(FOLDER, "full")):
            return types.SimpleNamespace(status_code=400, text="no valid host")
        if server.startswith("slow"):
            if server in asked:
                os.remove(os.path.join(SERVERS, server))
            asked[server] = time.monotonic()
        else:
            self.move(server, next(iter(json.values())).get("host"))
        return types.SimpleNamespace(status_code=200)


def connect(**_):
    # A volume's id is its place.
    volumes = types.SimpleNamespace(get_volume=lambda volume: types.SimpleNamespace(host=volume))
    return types.SimpleNamespace(block_storage=volumes, compute=Compute())
