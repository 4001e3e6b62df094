"""Tells Nova's scheduler whether a server may go to a host (scripts/lib/patches/nova_reserve.py).

A connection is one request of a user. Each line asks for one server and host, and is answered by y or n, or a dot while it waits.
The connection has a lock of all controllers until the scheduler has made its claims, so that two requests can't count on the same room.
"""

import json
import socketserver
import threading
from dataclasses import replace
from pathlib import Path
from typing import Any

import failures
import specs
from model import Cloud
from specs import Json, Request
from tables import Records

# Nova's conductor waits half an hour for the scheduler.
LOCK_SECONDS = 900
# The scheduler waits longer for each sign.
SIGN_SECONDS = 10


class Admission:
    def __init__(self, records: Records, cloud: Cloud) -> None:
        self.records, self.cloud = records, cloud.waiting()
        self.cases = failures.losses(self.cloud, records.config["spare_hosts"], records.config["rooms"])

    def obstacle(self, request: Request, host: str) -> failures.Loss | None:
        """The loss for which it would leave no room. Without one, it counts as placed."""
        server = specs.on_host(request, host, self.cloud.hosts[host].disks)
        after = self.cloud.with_server(server, host)
        if lost := failures.worsened(self.cloud, after, self.cases):
            # The next host most likely fails for the same.
            self.cases.sort(key=lambda each: each != lost)
        else:
            self.cloud = after
        return lost


def serve(config: Json) -> None:
    requests: dict[str, tuple[Any, Request]] = {}
    reading = threading.Lock()

    class Scheduler(socketserver.StreamRequestHandler):
        # For the scheduler's next question.
        timeout = 60 * config["time_factor"]

        def handle(self) -> None:
            try:
                self.talk()
            except Exception as error:
                # notices.sh counts these lines.
                print(f"not checked: {error!r}", flush=True)
                raise

        def lock(self, records: Records) -> None:
            for _ in range(LOCK_SECONDS // SIGN_SECONDS):
                if records.rows("SELECT GET_LOCK('openstack-ha reserve', %s)", SIGN_SECONDS) == ((1,),):
                    return
                self.wfile.write(b".")
            raise TimeoutError("other requests keep the lock")

        def talk(self) -> None:
            records = Records(config, requests)
            with records.connection:
                self.lock(records)
                with reading:
                    admission = Admission(records, records.cloud())
                names = {id: host.name for id, host in records.providers.items()}
                for question in map(json.loads, self.rfile):
                    self.wfile.write(b"y" if self.answer(admission, question, names) else b"n")

        def answer(self, admission: Admission, question: Json, names: dict[str, str]) -> bool:
            if admission.records.may_use_reserve(specs.data(question["spec"]), question["user"]):
                return True
            request = admission.records.completed(specs.of_request(question["server"], question["spec"], config))
            if known := admission.cloud.servers.get(question["server"]):
                request = replace(request, server=replace(request.server, priority=known.priority, state=known.state))
            host = next(names[id] for id in question["providers"] if id in names)
            if lost := admission.obstacle(request, host):
                print(
                    f"{question['server']} can't go to {host}: no room would be left for the loss of {', '.join(sorted(lost))}", flush=True
                )
            return not lost

    Path(config["socket"]).unlink(missing_ok=True)
    with socketserver.ThreadingUnixStreamServer(config["socket"], Scheduler) as server:
        server.daemon_threads = True
        server.socket.listen(128)
        server.serve_forever()
