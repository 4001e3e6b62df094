"""Runs on a controller: real Keystone's requests, alternately with and without the audit filter. The token is in TOKEN."""

import gc
import os
import statistics
import sys
import time
from typing import Any

import webob
from keystone.server.wsgi import initialize_public_application
from keystonemiddleware.auth_token import BaseAuthProtocol

ROUNDS = 100

sys.argv[1:] = []
application = initialize_public_application()
(checker,) = (each for each in gc.get_objects() if BaseAuthProtocol in type(each).__mro__)
trail = checker._app


def ask(method: str, path: str, body: Any = None) -> Any:
    headers = {"X-Auth-Token": os.environ["TOKEN"]}
    answer = webob.Request.blank(path, method=method, headers=headers, **({"json": body} if body else {})).get_response(application)
    assert answer.status_int < 300, answer
    return answer


def compare(method: str, path: str, body: Any = None) -> None:
    times: tuple[list[float], list[float]] = [], []
    for i in range(2 * ROUNDS):
        checker._app = trail if i % 2 else trail._application
        began = time.thread_time()
        ask(method, path, body)
        times[i % 2].append(1000 * (time.thread_time() - began))
    plain, audited = map(statistics.median, times)
    print(f"{method}: {plain:.2f} ms of processor time, {audited:.2f} ms with the filter: {100 * (audited / plain - 1):+.1f} %")


project = "/v3/projects/" + ask("POST", "/v3/projects", {"project": {"name": f"bench-{time.time_ns()}"}}).json["project"]["id"]
try:
    compare("GET", project)
    compare("PATCH", project, {"project": {"description": "changed"}})
finally:
    ask("DELETE", project)
