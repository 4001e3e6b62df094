"""Reset the clients that wait for an answer from the controller that had a VIP before.

Such a client sends nothing, so nothing would tell it. It answers a wrong acknowledgement with a right one (RFC 9293, 3.10.7.4), and this
host's kernel resets the connection that it doesn't know. A connection that works only ignores it.
"""

import re
import socket
import struct
import time

HAPROXY = "/run/haproxy/admin.sock"
# A router may need the first second to learn where the VIP is.
PAUSES = (0.2, 0.8, 2.0)
ACK = 0x10


def waiting(vip: str, table: str) -> list[tuple[str, int, int]]:
    """Each client's address and port, and the VIP's port."""
    with socket.socket(socket.AF_UNIX) as haproxy:
        haproxy.connect(HAPROXY)
        haproxy.sendall(f"show table {table} data.gpt0 eq 1\n".encode())
        found = re.findall(rf" key=([\d.]+):(\d+):{re.escape(vip)}:(\d+) ", haproxy.makefile().read())
    return [(address, int(port), int(own)) for address, port, own in found]


def acknowledgement(vip: str, own: int, address: str, port: int) -> bytes:
    def header(checksum: int) -> bytes:
        return struct.pack("!HHIIBBHHH", own, port, 0, 0, 5 << 4, ACK, 1024, checksum, 0)

    covered = socket.inet_aton(vip) + socket.inet_aton(address) + struct.pack("!HH", socket.IPPROTO_TCP, 20) + header(0)
    return header(-int.from_bytes(covered, "big") % 0xFFFF)


def reset(vip: str, table: str) -> int:
    clients = waiting(vip, table)
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP) as raw:
        # Unlike those of tickle_tcp, its packets then take the public address's own routing table.
        raw.bind((vip, 0))
        for pause in PAUSES if clients else ():
            time.sleep(pause)
            for address, port, own in clients:
                try:
                    raw.sendto(acknowledgement(vip, own, address, port), (address, 0))
                except OSError as error:
                    print(f"{address}: {error}", flush=True)
    return len(clients)
