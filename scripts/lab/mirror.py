"""Serves the machine's Debian mirror to a lab's hosts: mirror.py FOLDER NAMESPACE PORT.

It listens in the lab's network namespace, so the machine needs no open port, route or firewall rule. The machine's apt fetches each
file, with its own proxy, credentials and certificates. mirror.sh writes FOLDER/settings.json, which is read for each request.
"""

import ctypes
import ipaddress
import json
import os
import re
import shutil
import socketserver
import subprocess
import sys
import tempfile
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import BinaryIO, TypedDict
from urllib.parse import unquote

# No part starts with a dot, so a path can't leave the archive.
ARCHIVE_PATH = re.compile(r"/(?P<suite>[a-z-]+)(?P<file>/(dists|pool)(/\w[\w.+~:-]*)+)", re.ASCII)


class Settings(TypedDict):
    network: str
    machine: str
    sites: dict[str, str]
    environment: dict[str, str]


class Mirror(ThreadingHTTPServer):
    # All hosts install at the same time.
    request_queue_size = 128

    def __init__(self, folder: Path, port: int) -> None:
        super().__init__(("", port), Request)
        self.folder = folder

    def server_bind(self) -> None:
        # HTTPServer would look up its own name, and the lab has no name server.
        socketserver.TCPServer.server_bind(self)

    def settings(self) -> Settings:
        settings: Settings = json.loads((self.folder / "settings.json").read_text(encoding="utf-8"))
        return settings


class Request(BaseHTTPRequestHandler):
    server: Mirror
    protocol_version = "HTTP/1.1"

    def handle(self) -> None:
        settings = self.server.settings()
        client = self.client_address[0]
        # A machine that masquerades the tenants' servers lends them its own address.
        if client != settings["machine"] and ipaddress.ip_address(client) in ipaddress.ip_network(settings["network"]):
            super().handle()

    def do_GET(self) -> None:
        settings = self.server.settings()
        wanted = ARCHIVE_PATH.fullmatch(unquote(self.path))
        if not wanted or wanted["suite"] not in settings["sites"]:
            self.send_error(HTTPStatus.FORBIDDEN, "Not a file of the Debian mirror")
            return
        url = settings["sites"][wanted["suite"]] + wanted["file"]
        with tempfile.TemporaryDirectory(dir=self.server.folder / "downloads") as folder:
            file = Path(folder, "file")
            apt = subprocess.run(
                ["/usr/lib/apt/apt-helper", "download-file", url, file],
                env={**os.environ, **settings["environment"]},
                capture_output=True,
                text=True,
                check=False,
            )
            if apt.returncode == 0:
                self.send_file(file)
            elif re.search(r"\s404\s", apt.stderr):
                self.send_error(HTTPStatus.NOT_FOUND)
            else:
                self.log_error("%s", apt.stderr)
                self.send_error(HTTPStatus.BAD_GATEWAY, f"The lab's machine can't fetch it, see {self.server.folder}/log there")

    def send_file(self, file: Path) -> None:
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Length", str(file.stat().st_size))
        self.end_headers()
        with file.open("rb") as content:
            shutil.copyfileobj(content, self.wfile)


def enter(namespace: BinaryIO) -> None:
    # os.setns needs Python 3.12.
    if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), namespace.name)


def main(folder: str, namespace: str, port: str) -> None:
    with open("/proc/self/ns/net", "rb") as machine, open(namespace, "rb") as lab:
        enter(lab)
        # A socket stays in the namespace where it was opened.
        mirror = Mirror(Path(folder), int(port))
        enter(machine)
    mirror.serve_forever()


if __name__ == "__main__":
    main(*sys.argv[1:])
