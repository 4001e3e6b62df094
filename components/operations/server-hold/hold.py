#!/usr/bin/python3
"""Hold a server still while a controller takes snapshots of its disks. Usage: hold.py FILE NOTE [release]

The connection is standard input. Its first line names the server and its images, and its second lets the server go. So does silence, or
the end of the connection. NOTE records what may have to be undone, and systemd runs `release` when this has ended, however it did.
"""

import fcntl
import json
import os
import socket
import ssl
import sys
import threading
import time
import xml.etree.ElementTree as ET
from pathlib import Path
from typing import Any

import libvirt

type Json = dict[str, Any]

AGENT = "devices/channel/target[@name='org.qemu.guest_agent.0'][@state='connected']"


class Hold:
    def __init__(self, note: Path) -> None:
        self.note = note
        self.undo: Json = json.loads(note.read_text(encoding="utf-8")) if note.exists() else {}
        self.domain: Any = None
        self.writing = threading.Lock()

    def record(self, **values: Any) -> None:
        with self.writing:
            self.undo |= values
            self.note.with_suffix(".new").write_text(json.dumps(self.undo), encoding="utf-8")
            self.note.with_suffix(".new").replace(self.note)

    def find(self) -> None:
        self.domain = libvirt.open("qemu:///system").lookupByUUIDString(self.undo["server"])

    def freeze(self, seconds: float) -> bool:
        """The agent is the guest's, and may never answer."""
        has_frozen = threading.Event()

        def ask() -> None:
            try:
                self.domain.fsFreeze()
                has_frozen.set()
            except libvirt.libvirtError as error:
                print(f"{self.undo['server']}: no freeze: {error}", file=sys.stderr)
                # An agent that refuses has frozen nothing, or has for somebody else.
                if "unable to execute QEMU agent command" in str(error):
                    self.record(frozen=False)

        self.record(frozen=True)
        asking = threading.Thread(target=ask, daemon=True)
        asking.start()
        asking.join(seconds)
        return has_frozen.is_set()

    def take(self, server: str, images: list[str], seconds: float) -> str:
        self.undo = {"server": server}
        self.find()
        # Until this process ends. Of a backup and a copy for a second site, one would resume the server while the other needs it still.
        fcntl.flock(os.open(self.note.with_name(self.domain.UUIDString()), os.O_CREAT | os.O_WRONLY, 0o600), fcntl.LOCK_EX)
        if not self.domain.isActive():
            return "off"
        description = ET.fromstring(self.domain.XMLDesc())
        has = {each.get("name") for each in description.findall("devices/disk/source[@protocol='rbd']")}
        if not has.issuperset(images) or self.domain.jobInfo()[0] != libvirt.VIR_DOMAIN_JOB_NONE:
            raise OSError("the server is being moved, or its disks are being changed")
        if self.domain.state()[0] != libvirt.VIR_DOMAIN_RUNNING:
            return "still"
        is_frozen = description.find(AGENT) is not None and self.freeze(seconds)
        # A freeze doesn't stop the writes to a disk without a file system.
        if len(images) > 1:
            self.record(paused=True)
            self.domain.suspend()
        return "frozen" if is_frozen else "paused" if len(images) > 1 else "running"

    def resume(self) -> None:
        if self.undo.get("paused"):
            if self.domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED:
                self.domain.resume()
            self.record(paused=False)

    def thaw(self) -> None:
        if self.undo.get("frozen"):
            if self.domain.isActive():
                self.domain.fsThaw()
            self.record(frozen=False)

    def release(self) -> None:
        """Until it works. systemd limits the time."""
        while self.undo.get("paused") or self.undo.get("frozen"):
            try:
                self.find()
                self.resume()
                self.thaw()
            except libvirt.libvirtError as error:
                if error.get_error_code() == libvirt.VIR_ERR_NO_DOMAIN:
                    break
                print(f"{self.undo['server']}: not released yet: {error}", file=sys.stderr)
                time.sleep(2)
        self.note.unlink(missing_ok=True)


def accept(config: Json) -> socket.socket:
    connection = socket.socket(fileno=0)
    connection.settimeout(config["seconds"])
    if not config["identity"]:
        return connection
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(config["trust"])
    context.load_cert_chain(config["identity"])
    return context.wrap_socket(connection, server_side=True)


def serve(config: Json, hold: Hold) -> None:
    with accept(config) as connection, connection.makefile("rw") as stream:
        request = json.loads(stream.readline(1 << 16))
        try:
            began = time.monotonic()
            state = hold.take(request["server"], request["images"], config["freeze_seconds"])
            print(json.dumps({"state": state}), file=stream, flush=True)
            if not stream.readline(1 << 16):
                return
            hold.resume()
            if state == "frozen":
                hold.thaw()
            answer: Json = {"seconds": time.monotonic() - began}
        except (OSError, libvirt.libvirtError) as error:
            answer = {"error": str(error)}
        print(json.dumps(answer), file=stream, flush=True)


def main(file: str, note: str, *verb: str) -> None:
    # Its errors are exceptions already.
    libvirt.registerErrorHandler(lambda *_: None, None)
    Path(note).parent.mkdir(mode=0o700, exist_ok=True)
    if verb:
        Hold(Path(note)).release()
    else:
        serve(json.loads(Path(file).read_text(encoding="utf-8")), Hold(Path(note)))
    # A thread may still wait for the agent.
    os._exit(0)


main(*sys.argv[1:])
