#!/usr/bin/python3
"""Octavia's worker, with two changes (docs/patches.md)."""

import sys
import threading
import time
from typing import Any

import sqlalchemy
from octavia.cmd import octavia_worker
from octavia.common import constants
from octavia.compute.drivers.nova_driver import VirtualMachineManager
from octavia.controller.worker.v2.controller_worker import ControllerWorker
from octavia.db import api as database
from oslo_concurrency import lockutils
from oslo_config import cfg
from oslo_log import log

EVERY_SECONDS = 30
RENEW = sqlalchemy.text("UPDATE load_balancer SET updated_at = UTC_TIMESTAMP() WHERE id = :id AND provisioning_status LIKE 'PENDING%'")

run_flow = ControllerWorker.run_flow
build = VirtualMachineManager.build


def renew(balancer: str, ended: threading.Event) -> None:
    while not ended.wait(EVERY_SECONDS):
        try:
            with database.session().begin() as session:
                session.execute(RENEW, {"id": balancer})
        except Exception:  # pylint: disable=broad-except # the database may be back for the next one
            log.getLogger(__name__).exception("cannot note the work on the load balancer %s", balancer)


def run_and_renew(self: Any, *arguments: Any, **options: Any) -> None:
    """A job is only in the worker's memory. By `updated_at`, the service unfinished tells one that takes long from one that died."""
    ended = threading.Event()
    if balancer := options.get("store", {}).get(constants.LOADBALANCER_ID):
        threading.Thread(target=renew, args=(balancer, ended), daemon=True).start()
    try:
        run_flow(self, *arguments, **options)
    finally:
        ended.set()


def build_in_order(self: Any, *arguments: Any, **options: Any) -> str:
    """Nova's scheduler keeps a server away only from those of its group that it has finished building."""
    patience = cfg.CONF.controller_worker
    with lockutils.lock(f"group-{options['server_group_id']}"):
        server: str = build(self, *arguments, **options)
        for _ in range(patience.amp_active_retries):
            time.sleep(patience.amp_active_wait_sec)
            try:
                if self.manager.get(server).status != "BUILD":
                    break
            except Exception:  # pylint: disable=broad-except # only with the id can Octavia delete the server again
                log.getLogger(__name__).exception("cannot read the state of the server %s", server)
        return server


if __name__ == "__main__":
    ControllerWorker.run_flow = run_and_renew
    VirtualMachineManager.build = build_in_order
    sys.exit(octavia_worker.main())
