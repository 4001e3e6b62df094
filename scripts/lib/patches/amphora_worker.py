"""Two changes to Octavia's worker: it shows that it still works on a load balancer, and builds a pair's servers one at a time."""

import logging
import threading
import time
from typing import Any

from after_import import after_import

EVERY_SECONDS = 30
RENEW = "UPDATE load_balancer SET updated_at = UTC_TIMESTAMP() WHERE id = :id AND provisioning_status LIKE 'PENDING%'"


def renew(balancer: str, ended: threading.Event) -> None:
    import sqlalchemy
    from octavia.db import api as database

    while not ended.wait(EVERY_SECONDS):
        try:
            with database.session().begin() as session:
                session.execute(sqlalchemy.text(RENEW), {"id": balancer})
        except Exception:  # The database may be back for the next one.
            logging.getLogger(__name__).exception("cannot note the work on the load balancer %s", balancer)


@after_import("octavia.controller.worker.v2.controller_worker")
def note_work(worker: Any) -> None:
    """A job is only in the worker's memory. By `updated_at`, the service unfinished tells one that takes long from one that died."""
    run_flow = worker.ControllerWorker.run_flow

    def run_and_renew(self: Any, *arguments: Any, **options: Any) -> None:
        ended = threading.Event()
        if balancer := options.get("store", {}).get(worker.constants.LOADBALANCER_ID):
            threading.Thread(target=renew, args=(balancer, ended), daemon=True).start()
        try:
            run_flow(self, *arguments, **options)
        finally:
            ended.set()

    worker.ControllerWorker.run_flow = run_and_renew


@after_import("octavia.compute.drivers.nova_driver")
def order_builds(driver: Any) -> None:
    """Nova's scheduler keeps a server away only from those of its group that it has finished building."""
    from oslo_concurrency import lockutils
    from oslo_config import cfg

    build = driver.VirtualMachineManager.build

    def build_in_order(self: Any, *arguments: Any, **options: Any) -> str:
        patience = cfg.CONF.controller_worker
        with lockutils.lock(f"group-{options['server_group_id']}"):
            server: str = build(self, *arguments, **options)
            for _ in range(patience.amp_active_retries):
                time.sleep(patience.amp_active_wait_sec)
                try:
                    if self.manager.get(server).status != "BUILD":
                        break
                except Exception:  # Only with the id can Octavia delete the server again.
                    logging.getLogger(__name__).exception("cannot read the state of the server %s", server)
            return server

    driver.VirtualMachineManager.build = build_in_order
