"""A slow Neutron behind the real HAProxy, and its clients. Prints what happened as JSON.

Usage: overload.py PUBLIC INTERNAL OTHER..., with the certificate of each other controller in /tmp/OTHER.pem.
"""

import csv
import http.client
import http.server
import json
import socket
import ssl
import subprocess
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

PORT, TLS_PORT = 9696, 19696
public, internal, *others = sys.argv[1:]
working, seen, most = Counter(), Counter(), Counter()
lock, release = threading.Lock(), threading.Event()


class Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/":
            with lock:
                seen[self.path] += 1
                working[self.server] += 1
                most["at once"] = max(most["at once"], working[self.server])
            if self.path == "/held":
                release.wait()
            with lock:
                working[self.server] -= 1
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def ask(address, path):
    kind = http.client.HTTPSConnection if address == internal else http.client.HTTPConnection
    connection = kind(address, PORT, timeout=100)
    connection.request("GET", path)
    answer = connection.getresponse()
    return f"{answer.status} {answer.getheader('Retry-After')}"


def until(condition):
    while not condition():
        time.sleep(0.05)


def stat(column):
    with socket.socket(socket.AF_UNIX) as admin:
        admin.connect("/run/haproxy/admin.sock")
        admin.sendall(b"show stat\n")
        rows = csv.DictReader(admin.makefile())
        return next(int(row[column]) for row in rows if (row["# pxname"], row["svname"]) == ("neutron", "BACKEND"))


def queued():
    return stat("qcur")


def hold(pool, waiting):
    """Occupy every worker, and let so many requests wait."""
    release.clear()
    asked = [pool.submit(ask, public, "/held") for _ in range(2 * len(servers) + waiting)]
    until(lambda: queued() + sum(each.done() for each in asked) == waiting and sum(working.values()) == 2 * len(servers))
    return asked


def end(asked):
    release.set()
    return Counter(each.result() for each in asked)


def with_tls(address):
    server = http.server.ThreadingHTTPServer((address, TLS_PORT), Api)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"/tmp/{address}.pem")
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    # HAProxy ends a check with a reset.
    server.handle_error = lambda *_: None
    return server


servers = [http.server.ThreadingHTTPServer(("127.0.0.1", PORT), Api), *map(with_tls, others)]
for each in servers:
    threading.Thread(target=each.serve_forever, daemon=True).start()
subprocess.run(["haproxy", "-q", "-D", "-f", "/etc/haproxy/haproxy.cfg"], check=True)
until(lambda: stat("act") == len(servers))
found = {}
with ThreadPoolExecutor(200) as pool:
    asked = hold(pool, 0)
    for _ in range(5):
        with socket.create_connection((public, PORT)) as client:
            client.sendall(b"GET /left HTTP/1.1\r\nHost: cloud\r\n\r\n")
            until(lambda: queued() == 1)
        until(lambda: queued() == 0)
    end(asked)
    found["left"] = seen["/left"]
    found["burst"] = end(hold(pool, 120))
    # Long waits show an overload.
    asked = hold(pool, 1)
    time.sleep(2.5)
    end(asked)
    asked = hold(pool, 30)
    inside = pool.submit(ask, internal, "/inside")
    until(lambda: queued() == 7)
    found["overload"] = end(asked)
    found["inside"] = inside.result()
    time.sleep(7)
    found["afterwards"] = end(hold(pool, 30))
print(json.dumps({**found, **most}))
