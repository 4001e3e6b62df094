"""A load balancer whose failover has failed, in Octavia's own tables. Its repository accepts or refuses a failover, as for the API."""

import json
import sys
from datetime import timedelta
from unittest.mock import patch

from keystoneauth1 import exceptions
from octavia.common import config
from octavia.db import api as database
from octavia.db import models, repositories
from oslo_utils import timeutils

sys.path.insert(0, "/tmp")

import balancers
import repair

asked = []


class Cloud(balancers.Cloud):
    def __init__(self):
        config.init(["--config-file", "/tmp/octavia.conf"])

    def has_room(self, _beside):
        return True

    def ask(self, _method, _service, path, _body=None):
        repository = repositories.LoadBalancerRepository()
        accept = repository.test_and_set_provisioning_status if "/amphorae/" in path else repository.set_status_for_failover
        with database.session().begin() as session:
            if not accept(session, "web", "PENDING_UPDATE"):
                raise exceptions.Conflict
        asked.append(path)


def repaired(minutes):
    cloud.sql("UPDATE load_balancer SET updated_at = :then", then=timeutils.utcnow() - timedelta(minutes=minutes))
    with patch.multiple(repair, Cloud=lambda: cloud, CONFIRM_SECONDS=0):
        repair.main()
    return [cloud.sql("SELECT provisioning_status FROM load_balancer")[0][0], *asked]


cloud = Cloud()
with database.session().begin() as session:
    session.add(
        models.LoadBalancer(id="web", provisioning_status="ERROR", operating_status="ONLINE", enabled=True, topology="ACTIVE_STANDBY")
    )
    session.flush()
    for name, role, status in (("live", "MASTER", "ALLOCATED"), ("dead", "BACKUP", "ERROR")):
        session.add(models.Amphora(id=name, load_balancer_id="web", role=role, status=status, vrrp_interface="eth1"))
        session.add(models.AmphoraHealth(amphora_id=name, busy=name == "dead", last_update=timeutils.utcnow()))
print(json.dumps([repaired(1), repaired(11)]))
