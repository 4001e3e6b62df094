"""A slow Neutron behind the real HAProxy, and its clients. Prints what happened as JSON. Usage: overload.py PUBLIC INTERNAL SERVER..."""

import http.client
import http.server
import json
import socket
import sys
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

PORT = 9696
public, internal, *servers = sys.argv[1:]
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
    connection = http.client.HTTPConnection(address, PORT, timeout=100)
    connection.request("GET", path)
    answer = connection.getresponse()
    return f"{answer.status} {answer.getheader('Retry-After')}"


def until(condition):
    while not condition():
        time.sleep(0.05)


def queued():
    with socket.socket(socket.AF_UNIX) as admin:
        admin.connect("/run/haproxy/admin.sock")
        admin.sendall(b"show stat\n")
        return next(int(line.split(",")[2]) for line in admin.makefile() if line.startswith("neutron,BACKEND"))


def hold(pool, waiting):
    """Occupy every worker, and let so many requests wait."""
    release.clear()
    asked = [pool.submit(ask, public, "/held") for _ in range(2 * len(servers) + waiting)]
    until(lambda: queued() + sum(each.done() for each in asked) == waiting and sum(working.values()) == 2 * len(servers))
    return asked


def end(asked):
    release.set()
    return Counter(each.result() for each in asked)


for each in servers:
    threading.Thread(target=http.server.ThreadingHTTPServer((each, PORT), Api).serve_forever, daemon=True).start()
until(lambda: ask(public, "/").startswith("200"))
time.sleep(5)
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
