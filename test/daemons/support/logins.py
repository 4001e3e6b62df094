"""Starts HAProxy, and logs in, each story from an address of its own. Prints the statuses as JSON. Usage: logins.py PUBLIC"""

import http.client
import http.server
import json
import secrets
import subprocess
import sys
import threading
from collections import Counter
from urllib.parse import parse_qs, urlencode

public = sys.argv[1]
KEYSTONE, HORIZON = 5000, 80


class Api(http.server.BaseHTTPRequestHandler):
    """The right password is the user's name."""

    def answer(self, status):
        self.send_response(status)
        self.end_headers()

    def do_GET(self):
        self.answer(200)

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.server.server_port == KEYSTONE:
            user = json.loads(body)["auth"]["identity"]["password"]["user"]
            self.answer(201 if user["name"] == user["password"] else 401)
        else:
            # Like Django, it takes the last value.
            form = {name: values[-1] for name, values in parse_qs(body).items()}
            self.answer(302 if form["username"] == form["password"] else 200)

    def log_message(self, *_):
        pass


def post(source, port, path, body):
    connection = http.client.HTTPConnection(public, port, timeout=100, source_address=(f"127.0.1.{source}", 0))
    connection.request("POST", path, body)
    return connection.getresponse().status


def token(source, name, password):
    identity = {"methods": ["password"], "password": {"user": {"name": name, "password": password}}}
    return post(source, KEYSTONE, "/v3/auth/tokens", json.dumps({"auth": {"identity": identity}}))


def form(source, name, password, *more):
    fields = [("csrfmiddlewaretoken", secrets.token_hex(32)), ("username", name), ("password", password), *more]
    return post(source, HORIZON, "/horizon/auth/login/", urlencode(fields))


def stories(log_in):
    times = range(100)
    return {
        "stale": Counter(log_in(1, "stale", "wrong") for _ in times),
        "beside stale": log_in(1, "ann", "ann"),
        "stale corrected": log_in(1, "stale", "stale"),
        "guesses": Counter(log_in(2, "bob", f"guess{n}") for n in times),
        "right guess": log_in(2, "bob", "bob"),
        "beside guesses": log_in(2, "ann", "ann"),
        "before names": log_in(3, "ann", "ann"),
        "names": Counter(log_in(3, f"user{n}", "guess") for n in times),
        "right name": log_in(3, "guess", "guess"),
        "beside names": log_in(3, "ann", "ann"),
        "guess at a known user": log_in(3, "ann", "guess"),
        "elsewhere": log_in(4, "bob", "bob"),
        "office": Counter(log_in(5, f"user{n}", f"user{n}") for n in times),
    }


for port in KEYSTONE, HORIZON:
    threading.Thread(target=http.server.ThreadingHTTPServer(("127.0.0.1", port), Api).serve_forever, daemon=True).start()
subprocess.run(["haproxy", "-q", "-D", "-f", "/etc/haproxy/haproxy.cfg"], check=True)
form(6, "ann", "ann")
disguised = Counter(form(6, "ann", "ann", ("username", f"user{n}"), ("password", "guess")) for n in range(100))
print(json.dumps({"keystone": stories(token), "horizon": stories(form), "disguised": disguised}))
