"""The cloud as Octavia's account sees it: its APIs, and the amphorae in its database."""

from pathlib import Path
from typing import Any

import sqlalchemy
from keystoneauth1 import adapter, exceptions
from octavia.common import config, keystone
from octavia.db import api as database
from oslo_config import cfg

VIEWS = Path(__file__).with_name("amphorae.sql")
REOPEN = "UPDATE load_balancer SET provisioning_status = 'ACTIVE' WHERE id = :id AND provisioning_status = 'ERROR'"


class Cloud:
    def __init__(self) -> None:
        config.init(["--config-file", "/etc/octavia/octavia.conf"])
        self.session = keystone.KeystoneSession().get_session()
        self.session.timeout = 60

    def ask(self, method: str, service: str, path: str, body: Any = None) -> Any:
        api = adapter.Adapter(self.session, service_type=service, interface="internal", region_name=cfg.CONF.nova.region_name)
        answer = api.request(path, method, json=body, microversion="2.60" if service == "compute" else None)
        return answer.json() if answer.content else None

    def sql(self, statement: str, **values: Any) -> list[Any]:
        with database.session().begin() as session:
            result = session.execute(sqlalchemy.text(statement), values)
            return list(result) if result.returns_rows else []

    def select(self, query: str, **values: Any) -> list[Any]:
        """From what amphorae.sql defines."""
        return self.sql(f"{VIEWS.read_text(encoding='utf-8')} {query}", **values)

    def amphorae(self, balancer: str) -> list[Any]:
        """The oldest first."""
        return self.select("SELECT * FROM amphorae WHERE balancer = :id ORDER BY created_at, id", id=balancer)

    def server(self, amphora: Any) -> dict[str, Any]:
        """Empty if Nova has none."""
        try:
            return self.ask("GET", "compute", f"/servers/{amphora.compute_id}")["server"] if amphora.compute_id else {}
        except exceptions.NotFound:
            return {}

    def has_room(self, beside: list[Any]) -> bool:
        """Whether a compute host may take a new amphora. A failover that finds none puts the load balancer into ERROR."""
        services = self.ask("GET", "compute", "/os-services?binary=nova-compute")["services"]
        hosts = {each["host"] for each in services if each["status"] == "enabled" and each["state"] == "up"}
        if cfg.CONF.nova.anti_affinity_policy == "anti-affinity":
            hosts -= {self.server(each).get("OS-EXT-SRV-ATTR:host") for each in beside}
        return bool(hosts)

    def fail_over(self, path: str) -> bool:
        """False if another change of that load balancer was first."""
        try:
            self.ask("PUT", "load-balancer", f"/v2/{path}/failover")
        except exceptions.Conflict:
            return False
        return True

    def replace(self, balancer: str, amphora: str) -> bool:
        """In ERROR, Octavia only fails over all amphorae. That would put the one that works at risk, and need one more host."""
        self.sql(REOPEN, id=balancer)
        return self.fail_over(f"octavia/amphorae/{amphora}")
