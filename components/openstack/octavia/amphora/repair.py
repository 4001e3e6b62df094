#!/usr/bin/python3
"""Replace dead amphorae, and never those that only can't be heard (docs/decisions/0070).

Silence alone proves nothing. An amphora is replaced if its partner is heard, if at least half of all amphorae are,
or if Nova knows that it is off.
"""

import time
from typing import Any

from balancers import Cloud

# An amphora sends its heartbeats to one controller after the other, every 10 s. After a pause, all are heard within this time.
CONFIRM_SECONDS = 35
AT_ONCE = 5
OTHER_ROLE = {"MASTER": "BACKUP", "BACKUP": "MASTER"}


def is_off(cloud: Cloud, amphora: Any) -> bool:
    server = cloud.server(amphora)
    # DOWN means fenced. A host that only doesn't report is UNKNOWN.
    return not server or server["status"] in ("ERROR", "SHUTOFF") or server["host_status"] == "DOWN"


def replace_partner(cloud: Cloud, live: Any, others: list[Any]) -> bool:
    # A failover that died with its controller leaves one amphora too many, or none to replace.
    for extra in others[live.needed - 1 :]:
        print(f"deleting the extra amphora {extra.id} of the load balancer {live.balancer}")
        cloud.sql("UPDATE amphora SET status = 'ERROR' WHERE id = :id", id=extra.id)
        cloud.ask("DELETE", "load-balancer", f"/v2/octavia/amphorae/{extra.id}")
    if len(others) >= live.needed or not cloud.has_room([live, *others]):
        return False
    query = "SELECT id FROM amphora WHERE load_balancer_id = :id AND status = 'DELETED' ORDER BY created_at DESC"
    for dead in (others or cloud.sql(query, id=live.balancer))[:1]:
        # The new one inherits this role.
        change = "UPDATE amphora SET role = :role, status = IF(status = 'DELETED', 'ERROR', status) WHERE id = :id"
        cloud.sql(change, id=dead.id, role=OTHER_ROLE[live.role])
        if cloud.replace(live.balancer, dead.id):
            print(f"replacing the amphora {dead.id} of the load balancer {live.balancer}")
            return True
    return False


def most_are_heard(cloud: Cloud) -> bool:
    return bool(cloud.select("SELECT 1 FROM amphorae WHERE state = 'ACTIVE' HAVING AVG(is_live) >= 0.5"))


def replace_all(cloud: Cloud, amphorae: list[Any], network_works: bool) -> bool:
    balancer = amphorae[0].balancer
    if not (network_works or all(is_off(cloud, each) for each in amphorae)) or not cloud.has_room(amphorae[1:]):
        return False
    if began := cloud.fail_over(f"lbaas/loadbalancers/{balancer}"):
        print(f"replacing all amphorae of the load balancer {balancer}")
    return began


def look(cloud: Cloud) -> dict[str, list[Any]]:
    return {each.balancer: cloud.amphorae(each.balancer) for each in cloud.select("SELECT balancer FROM due ORDER BY live")}


def main() -> None:
    cloud = Cloud()
    before = look(cloud)
    were_heard = most_are_heard(cloud)
    time.sleep(CONFIRM_SECONDS)
    network_works = were_heard and most_are_heard(cloud)
    busy = len(cloud.select("SELECT 1 FROM working WHERE state = 'PENDING_UPDATE' AND present > needed"))
    for balancer, amphorae in look(cloud).items():
        if busy >= AT_ONCE or amphorae != before.get(balancer):
            continue
        if live := next((each for each in amphorae if each.is_live), None):
            busy += replace_partner(cloud, live, [each for each in amphorae if each is not live])
        else:
            busy += replace_all(cloud, amphorae, network_works)


if __name__ == "__main__":
    main()
