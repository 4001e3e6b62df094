"""Stands in for the APIs that the jobs on disks ask. It has what /tmp/cloud.json says, in pages of 50, and notes changes in /tmp/posted."""

import json
import re
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

BASE = "http://127.0.0.1:5000"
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
            return self.send(200, {})
        catalog = [
            {"type": each, "endpoints": [{"interface": "internal", "region": "RegionOne", "url": f"{BASE}/{each}"}]} for each in TYPES
        ]
        token = {"catalog": catalog, "expires_at": "2100-01-01T00:00:00Z", "methods": ["password"], "project": {"id": "service"}}
        return self.send(201, {"token": token}, **{"X-Subject-Token": "token"})

    def do_GET(self):
        file = Path("/tmp/cloud.json")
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


ThreadingHTTPServer(("127.0.0.1", 5000), Api).serve_forever()
