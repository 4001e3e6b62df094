#!/usr/bin/python3
"""Bring all amphorae up to date.

    roll.py settings                 send them the heartbeat's key and the controllers' addresses
    roll.py replace TIME SECONDS     replace those from before that time, one after the other. Each gets so many seconds

It stops at the first load balancer that fails, and goes on there when it runs again.
"""

import sys
import time
from collections.abc import Callable
from datetime import datetime
from functools import partial
from typing import Any

from balancers import Cloud
from keystoneauth1 import exceptions
from octavia.amphorae.driver_exceptions.exceptions import TimeOutException
from octavia.amphorae.drivers.haproxy.exceptions import NotFound
from octavia.common import constants, utils
from octavia.db import api as database
from octavia.db import repositories

PAUSE_SECONDS = 5


def within(seconds: int, done: Callable[[], bool]) -> bool:
    end = time.monotonic() + seconds
    while not done():
        if time.monotonic() > end:
            return False
        time.sleep(PAUSE_SECONDS)
    return True


def wait(seconds: int, done: Callable[[], bool], problem: str) -> None:
    if not within(seconds, done):
        sys.exit(problem)


def has_vip(amphora: Any) -> bool:
    """Its role only says which one began with the address."""
    with database.session().begin() as session:
        record = repositories.AmphoraRepository().get(session, id=amphora.id)
    once = {constants.CONN_MAX_RETRIES: 1}
    try:
        return bool(utils.get_amphora_driver().get_interface_from_ip(record, record.ha_ip, once))
    except (NotFound, TimeOutException):
        return False


def replace(cloud: Cloud, balancer: str, since: datetime, seconds: int) -> None:
    """The active amphora goes last, so the address moves once."""
    logs = "Fix: read `./cloud logs HOST amphora` of the controllers, then run `./cloud up` again"
    silent = f"expected heartbeats from the amphorae of the load balancer {balancer}, got none. {logs}"
    silent += f". If the network works, first run `openstack loadbalancer failover {balancer}`"

    # Far less than a boot: at most, the agent restarts for new settings.
    heartbeat_seconds = seconds // 6

    def state() -> str:
        found = cloud.sql("SELECT provisioning_status FROM load_balancer WHERE id = :id", id=balancer)
        return found[0][0] if found else "DELETED"

    def rests() -> None:
        wait(seconds, lambda: not state().startswith("PENDING"), f"the load balancer {balancer} is still busy after {seconds} s. {logs}")

    def all_are_live(but: str | None = None) -> bool:
        return all(each.is_live for each in cloud.amphorae(balancer) if each.id != but)

    rests()
    # After a new key, their heartbeats return one after the other. Only one that stays silent counts as dead, and goes first.
    within(heartbeat_seconds, all_are_live)
    deadlines: dict[str, float] = {}
    while older := [each for each in cloud.amphorae(balancer) if each.created_at < since]:
        old = min(older, key=lambda each: (each.is_live, each.is_live and has_vip(each)))
        wait(heartbeat_seconds, partial(all_are_live, but=old.id), silent)
        if not cloud.has_room(cloud.amphorae(balancer)):
            sys.exit(f"the load balancer {balancer} needs a third compute host. Fix: activate one, then run `./cloud up` again")
        if old.id not in deadlines:
            print(f"replacing the amphora {old.id} of the load balancer {balancer}", flush=True)
        if time.monotonic() > deadlines.setdefault(old.id, time.monotonic() + seconds):
            sys.exit(f"expected Octavia to replace the amphora {old.id} within {seconds} s, got it still there. {logs}")
        began = cloud.replace(balancer, old.id)
        time.sleep(PAUSE_SECONDS)
        rests()
        if began and state() == "ERROR":
            sys.exit(f"expected a new amphora for the load balancer {balancer}, got ERROR. The others were left alone. {logs}")
    wait(heartbeat_seconds, all_are_live, silent)


def main(action: str, *arguments: str) -> None:
    cloud = Cloud()
    if action == "settings":
        for each in cloud.sql("SELECT id FROM amphora WHERE status = 'ALLOCATED'"):
            cloud.ask("PUT", "load-balancer", f"/v2/octavia/amphorae/{each.id}/config")
        return
    since = datetime.fromisoformat(arguments[0])
    # One that failed the last time comes first, so a bad image breaks no second one.
    for each in cloud.select("SELECT balancer FROM working WHERE oldest < :since ORDER BY state != 'ERROR', oldest", since=since):
        try:
            replace(cloud, each.balancer, since, int(arguments[1]))
        except exceptions.NotFound:
            if cloud.amphorae(each.balancer):
                raise


if __name__ == "__main__":
    main(*sys.argv[1:])
