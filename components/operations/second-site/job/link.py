"""The connection between the two sites: TLS with their shared secret, and lines of JSON."""

import hashlib
import json
import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

type Json = dict[str, Any]

FORMAT = 1
# The records of a server with many ports have some hundred kilobytes.
LONGEST_LINE = 1 << 25


class Unreachable(OSError):
    pass


def context(config: Json, protocol: Any) -> Any:
    """With TLS 1.3, the other side could ignore the secret and show any certificate."""
    made: Any = ssl.SSLContext(protocol)
    made.check_hostname, made.verify_mode, made.maximum_version = False, ssl.CERT_NONE, ssl.TLSVersion.TLSv1_2
    made.set_ciphers("ECDHE-PSK-CHACHA20-POLY1305")
    key = hashlib.sha256(f"link {config['secret']}".encode()).digest()
    if protocol == ssl.PROTOCOL_TLS_CLIENT:
        made.set_psk_client_callback(lambda _: ("openstack-ha", key))
    else:
        made.set_psk_server_callback(lambda _: key)
    return made


class Link:
    def __init__(self, connection: Any) -> None:
        # An answer may take hours, such as after a first copy. A dead site has to be noticed anyway.
        connection.settimeout(None)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        limits = {socket.TCP_KEEPIDLE: 10, socket.TCP_KEEPINTVL: 5, socket.TCP_KEEPCNT: 4, socket.TCP_NODELAY: 1}
        for name, value in limits.items():
            connection.setsockopt(socket.IPPROTO_TCP, name, value)
        self.stream = connection.makefile("rwb")

    def say(self, message: Json) -> None:
        self.stream.write(json.dumps(message).encode() + b"\n")
        self.stream.flush()

    def hear(self) -> Json:
        line = self.stream.readline(LONGEST_LINE)
        if not line.endswith(b"\n"):
            raise OSError("the other site has ended the connection")
        message: Json = json.loads(line)
        if "failed" in message:
            raise OSError(f"the other site: {message['failed']}")
        return message

    def read(self, length: int) -> bytes:
        data = self.stream.read(length)
        if len(data) != length:
            raise OSError("the other site has ended the connection")
        return bytes(data)


@contextmanager
def connect(config: Json, verb: str, **more: object) -> Iterator[Link]:
    address = config["address"], config["port"]
    try:
        plain = socket.create_connection(address, timeout=10 * config["time_factor"])
        connection = context(config, ssl.PROTOCOL_TLS_CLIENT).wrap_socket(plain)
    except ssl.SSLError as error:
        raise Unreachable(f"{address[0]} refuses TLS ({error.reason}). Fix: set the same secret second-site in both clouds") from error
    except OSError as error:
        raise Unreachable(f"{address[0]} doesn't answer at port {address[1]} ({error})") from error
    with connection:
        link = Link(connection)
        link.say({"format": FORMAT, "verb": verb, **more})
        yield link
