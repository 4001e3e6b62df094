"""A slow BMC on loopback: 5 s for an answer, 30 s to switch off and 30 s to switch on.

bmc.py FOLDER redfish PORT         serves Redfish, with FOLDER/tls.pem
bmc.py FOLDER get|set power [0|1]  is the chassis of ipmi_sim
bmc.py FOLDER relay PORT TO        delays ipmi_sim's answers to chassis commands
"""

import base64
import json
import socket
import ssl
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

ANSWER_SECONDS = 5
SWITCH_SECONDS = 30
FOLDER = Path(sys.argv[1])
SWITCHED = FOLDER / "switched"
ASKED = FOLDER / "asked"
SYSTEM = "/redfish/v1/Systems/1"


def is_on() -> bool:
    """The state follows the last command after a while."""
    if not SWITCHED.exists():
        return True
    done = time.time() - SWITCHED.stat().st_mtime >= SWITCH_SECONDS
    return SWITCHED.read_text().endswith("on\n") == done


def switch(*, on: bool) -> None:
    """A busy BMC ignores the command."""
    busy = SWITCHED.exists() and time.time() - SWITCHED.stat().st_mtime < SWITCH_SECONDS
    if not busy and on != is_on():
        with SWITCHED.open("a") as log:
            log.write("on\n" if on else "off\n")


class Redfish(BaseHTTPRequestHandler):
    """The account `fence` may switch the power. Others may only look."""

    def do_GET(self) -> None:
        """Every page has all that the agent looks for."""
        ASKED.touch()
        page = {
            "Systems": {"@odata.id": "/redfish/v1/Systems"},
            "Members": [{"@odata.id": SYSTEM}],
            "PowerState": "On" if is_on() else "Off",
            "Actions": {"#ComputerSystem.Reset": {"target": f"{SYSTEM}/Actions/ComputerSystem.Reset"}},
        }
        self.answer(200, page)

    def do_POST(self) -> None:
        """Switch the power."""
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        allowed = base64.b64decode(self.headers["Authorization"].split()[1]) == b"fence:secret"
        if allowed:
            switch(on=request["ResetType"] == "On")
        self.answer(200 if allowed else 403, {})

    def answer(self, status: int, page: object) -> None:
        """Answer late."""
        time.sleep(ANSWER_SECONDS)
        body = json.dumps(page).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def relay(port: int, to: int) -> None:
    """Packets are encrypted, so the chassis leaves a note when one was for it."""
    front, back = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
    front.bind(("127.0.0.1", port))
    back.bind(("127.0.0.1", 0))
    client = None

    def answers() -> None:
        while True:
            packet = back.recv(4096)
            delay = ANSWER_SECONDS if ASKED.exists() else 0
            ASKED.unlink(missing_ok=True)
            threading.Timer(delay, front.sendto, (packet, client)).start()

    threading.Thread(target=answers).start()
    while True:
        packet, client = front.recvfrom(4096)
        back.sendto(packet, ("127.0.0.1", to))


match sys.argv[2:]:
    case ["redfish", port]:
        server = ThreadingHTTPServer(("127.0.0.1", int(port)), Redfish)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(FOLDER / "tls.pem")
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.serve_forever()
    case ["relay", port, to]:
        relay(int(port), int(to))
    case ["get", "power"]:
        ASKED.touch()
        print(f"power:{int(is_on())}")
    case ["set", "power", state]:
        ASKED.touch()
        switch(on=state == "1")
