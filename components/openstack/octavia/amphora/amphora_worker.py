#!/usr/bin/python3
"""Octavia's worker, with three changes (docs/patches.md)."""

import sys
import threading
import time
from typing import Any

import sqlalchemy
from octavia.cmd import octavia_worker
from octavia.common import constants
from octavia.compute.drivers.nova_driver import VirtualMachineManager
from octavia.controller.worker.v2.controller_worker import ControllerWorker
from octavia.controller.worker.v2.tasks.network_tasks import CreateVIPBasePort
from octavia.db import api as database
from oslo_concurrency import lockutils
from oslo_config import cfg
from oslo_log import log

EVERY_SECONDS = 30
RENEW = sqlalchemy.text("UPDATE load_balancer SET updated_at = UTC_TIMESTAMP() WHERE id = :id AND provisioning_status LIKE 'PENDING%'")

run_flow = ControllerWorker.run_flow
build = VirtualMachineManager.build
create_port = CreateVIPBasePort.execute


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


def create_parent_port(self: Any, vip: dict[str, Any], vip_sg_id: str, amphora_id: str, additional_vips: list[Any]) -> Any:
    """Neutron doesn't tell OVN that a new port may have a VIP that is in use. Any update of the VIP's port makes up for that."""
    port = create_port(self, vip, vip_sg_id, amphora_id, additional_vips)
    try:
        self.network_driver.network_proxy.put(f"/ports/{vip[constants.PORT_ID]}", json={"port": {}}, raise_exc=True)
    except Exception:
        self.network_driver.delete_port(port[constants.ID])
        raise
    return port


if __name__ == "__main__":
    ControllerWorker.run_flow = run_and_renew
    VirtualMachineManager.build = build_in_order
    CreateVIPBasePort.execute = create_parent_port
    sys.exit(octavia_worker.main())
