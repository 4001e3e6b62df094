#!/usr/bin/python3
"""Octavia's worker, with one change: while it works on a load balancer, it renews that one's `updated_at`.

A job is only in the worker's memory. The service unfinished can then tell one that takes long from one that died with its controller.
"""

import sys
import threading
from typing import Any

import sqlalchemy
from octavia.cmd import octavia_worker
from octavia.common import constants
from octavia.controller.worker.v2.controller_worker import ControllerWorker
from octavia.db import api as database
from oslo_log import log

EVERY_SECONDS = 30
RENEW = sqlalchemy.text("UPDATE load_balancer SET updated_at = UTC_TIMESTAMP() WHERE id = :id AND provisioning_status LIKE 'PENDING%'")

run_flow = ControllerWorker.run_flow


def renew(balancer: str, ended: threading.Event) -> None:
    while not ended.wait(EVERY_SECONDS):
        try:
            with database.session().begin() as session:
                session.execute(RENEW, {"id": balancer})
        except Exception:  # pylint: disable=broad-except # the database may be back for the next one
            log.getLogger(__name__).exception("cannot note the work on the load balancer %s", balancer)


def run_and_renew(self: Any, *arguments: Any, **options: Any) -> None:
    ended = threading.Event()
    if balancer := options.get("store", {}).get(constants.LOADBALANCER_ID):
        threading.Thread(target=renew, args=(balancer, ended), daemon=True).start()
    try:
        run_flow(self, *arguments, **options)
    finally:
        ended.set()


if __name__ == "__main__":
    ControllerWorker.run_flow = run_and_renew
    sys.exit(octavia_worker.main())
