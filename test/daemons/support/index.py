"""A package index on loopback, as PyPI documents its API. It reads its releases from standard input, and prints its port."""

import base64
import hashlib
import io
import json
import sys
import zipfile
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

LOGIN = f"Basic {base64.b64encode(b'me:se@cret').decode()}"


def wheel(name: str, version: str, release: dict[str, Any]) -> bytes:
    info = f"{name}-{version}.dist-info"
    needs = "".join(f"Requires-Dist: {each}\n" for each in release.get("requires", []))
    files = {
        **release.get("files", {}),
        f"{info}/METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n{needs}",
        f"{info}/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    files[f"{info}/RECORD"] = "".join(f"{each},,\n" for each in [*files, f"{info}/RECORD"])
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for path, text in files.items():
            archive.writestr(zipfile.ZipInfo(path), text)
    return packed.getvalue()


def pages(releases: dict[str, Any]) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for pin, release in releases.items():
        name, version = pin.split("==")
        file = f"{name.replace('-', '_')}-{version}-py3-none-any.whl"
        found[f"/{file}"] = content = wheel(name.replace("-", "_"), version, release)
        found[f"/pypi/{name}/{version}/json"] = release.get("json", {"vulnerabilities": []})
        project = found.setdefault(f"/simple/{name}/", {"meta": {"api-version": "1.1"}, "name": name, "files": []})
        hashes = {"sha256": hashlib.sha256(content).hexdigest()}
        time = f"{release.get('day', '2026-01-01')}T00:00:00Z"
        project["files"].append({"filename": file, "url": f"/{file}", "hashes": hashes, "upload-time": time})
    return found


class Index(BaseHTTPRequestHandler):
    def do_HEAD(self) -> None:
        self.send_response(401 if self.headers["Authorization"] != LOGIN else 404 if PAGES.get(self.path) is None else 200)
        self.send_header("Content-Type", "application/vnd.pypi.simple.v1+json")
        self.end_headers()

    def do_GET(self) -> None:
        self.do_HEAD()
        page = PAGES.get(self.path)
        self.wfile.write(page if isinstance(page, bytes) else json.dumps(page).encode())


PAGES = pages(json.load(sys.stdin))
ThreadingHTTPServer.request_queue_size = 128
with ThreadingHTTPServer(("127.0.0.1", 0), Index) as server:
    print(server.server_port, flush=True)
    server.serve_forever()
