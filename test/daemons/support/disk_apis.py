"""Stands in for the APIs that the jobs on disks ask. It has what /tmp/cloud.json says, in pages of 50, and notes changes in /tmp/posted."""

import json
import re
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PORT, FILE = sys.argv[1:] or ("5000", "/tmp/cloud.json")
BASE = f"http://127.0.0.1:{PORT}"
TYPES = ("compute", "image", "key-manager", "network", "volumev3")


class Api(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    cached = (0, {})

    def log_message(self, *_):
        pass

    def send(self, status, body, **headers):
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(data), "Content-Type": "application/json"}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(data)

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if not self.path.endswith("/auth/tokens"):
            with open("/tmp/posted", "a") as file:
                print(self.path, body, file=file)
            self.change_server(json.loads(body))
            return self.send(200, {})
        catalog = [
            {"type": each, "endpoints": [{"interface": "internal", "region": "RegionOne", "url": f"{BASE}/{each}"}]} for each in TYPES
        ]
        token = {"catalog": catalog, "expires_at": "2100-01-01T00:00:00Z", "methods": ["password"], "project": {"id": "service"}}
        return self.send(201, {"token": token}, **{"X-Subject-Token": "token"})

    def change_server(self, body):
        """Until the next /tmp/cloud.json."""
        _, _, kind, id, part = [*self.path.split("/"), "", ""][:5]
        if kind != "servers":
            return
        server, action = Api.cached[1]["servers"][id], next(iter(body))
        if part == "metadata":
            server["metadata"] |= body["metadata"]
        elif action in ("lock", "unlock"):
            server |= {"locked": action == "lock", "locked_reason": (body[action] or {}).get("locked_reason")}
        elif action in ("os-start", "os-stop"):
            # No QEMU runs, so a snapshot needs no host.
            server |= (
                {"status": "ACTIVE", "OS-EXT-STS:power_state": 1}
                if action == "os-start"
                else {"status": "SHUTOFF", "OS-EXT-STS:power_state": 4}
            )

    def do_GET(self):
        file = Path(FILE)
        if Api.cached[0] != file.stat().st_mtime_ns:
            Api.cached = file.stat().st_mtime_ns, json.loads(file.read_text())
        cloud = Api.cached[1]
        path, _, query = self.path.partition("?")
        kind, id, part = [*re.sub(r"^/[^/]+/(v[\d.]+/)?", "", path).split("/"), "", ""][:3]
        if "quota" in kind:
            return self.send(200, {"quota": {"port": 50}, "quota_set": {"cores": 20}})
        if kind == "secrets":
            return self.send(200, bytes.fromhex(cloud["secrets"][id]))
        if part == "os-volume_attachments":
            return self.send(200, {"volumeAttachments": []})
        things = cloud.get(kind, {})
        if id not in ("", "detail"):
            return self.send(200, {kind[:-1]: things[id]}) if id in things else self.send(404, {})
        start, key = int(re.sub(r".*marker=|.*", "", query) or 0), kind.replace("-", "_")
        links = [{"rel": "next", "href": f"{BASE}{path}?marker={start + 50}"}] if start + 50 < len(things) else []
        return self.send(200, {key: list(things.values())[start : start + 50], f"{key}_links": links})


ThreadingHTTPServer(("127.0.0.1", int(PORT)), Api).serve_forever()
