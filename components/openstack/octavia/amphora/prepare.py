#!/usr/bin/python3
"""Create what amphorae need in the project service. Usage: prepare.py MODE HOST FLAVOR VCPUS MEMORY CONTROLLER...

It prints JSON: `changes`, Octavia's options with the ids as `conf`, and this controller's `port`. In the mode check, it changes nothing.
"""

import json
import sys
from typing import Any
from urllib.parse import urlencode

from balancers import Cloud
from keystoneauth1 import exceptions
from oslo_config import cfg

NAME = "amphora"
# Reserved for tests of networks (RFC 2544), so no site routes it. An amphora keeps its users' networks in another namespace.
CIDR = "198.19.0.0/16"
OWNER = "Octavia:health-mgr"
DISK_GIB = 3
RULE = ("direction", "ethertype", "protocol", "port_range_min", "port_range_max", "remote_group_id")


class Missing(Exception):
    """A check ends at the first change, because the rest builds on it."""


class Preparation:
    def __init__(self, is_check: bool) -> None:
        self.cloud = Cloud()
        self.project = self.cloud.session.get_project_id()
        self.is_check = is_check
        self.changes: list[str] = []

    def change(self, text: str, *request: Any) -> Any:
        self.changes.append(text)
        if self.is_check:
            raise Missing
        return self.cloud.ask(*request)

    def own(self, kind: str, **filters: str) -> list[Any]:
        """Users may choose the same names."""
        query = urlencode({"project_id": self.project, **filters})
        return list(self.cloud.ask("GET", "network", f"/v2.0/{kind.replace('_', '-')}s?{query}")[f"{kind}s"])

    def ensure(self, kind: str, name: str, **fields: Any) -> Any:
        if found := self.own(kind, name=name):
            return found[0]
        path = f"/v2.0/{kind.replace('_', '-')}s"
        return self.change(f"created the {kind} {name}", "POST", "network", path, {kind: {"name": name, **fields}})[kind]

    def lift_quotas(self) -> None:
        """Each user's quota of load balancers is the limit."""
        for service, path, key, names in (
            ("compute", "/os-quota-sets", "quota_set", ("cores", "instances", "ram", "server_groups")),
            ("network", "/v2.0/quotas", "quota", ("port", "security_group", "security_group_rule")),
        ):
            found = self.cloud.ask("GET", service, f"{path}/{self.project}")[key]
            if any(found[name] != -1 for name in names):
                self.change(f"lifted the {service} quotas", "PUT", service, f"{path}/{self.project}", {key: dict.fromkeys(names, -1)})

    def flavors(self, name: str, vcpus: int, memory: int) -> None:
        try:
            self.cloud.ask("GET", "compute", f"/flavors/{name}")
        except exceptions.NotFound:
            flavor = {"id": name, "name": name, "vcpus": vcpus, "ram": memory, "disk": DISK_GIB, "os-flavor-access:is_public": False}
            self.change(f"created the flavor {name}", "POST", "compute", "/flavors", {"flavor": flavor})
        # The dashboard lets users choose a flavor, and no provider.
        profile = self.of_octavia("flavorprofile", provider_name="amphora", flavor_data="{}")
        offered = self.of_octavia("flavor", flavor_profile_id=profile["id"], enabled=True, description="Ends TLS and reads HTTP")
        if not offered["enabled"]:
            path = f"/v2/lbaas/flavors/{offered['id']}"
            self.change(f"enabled Octavia's flavor {NAME}", "PUT", "load-balancer", path, {"flavor": {"enabled": True}})

    def of_octavia(self, kind: str, **fields: Any) -> Any:
        path = f"/v2/lbaas/{kind}s"
        if found := self.cloud.ask("GET", "load-balancer", f"{path}?name={NAME}")[f"{kind}s"]:
            return found[0]
        return self.change(f"created Octavia's {kind} {NAME}", "POST", "load-balancer", path, {kind: {"name": NAME, **fields}})[kind]

    def allow_only(self, group: Any, peer: Any, **ports: tuple[str, int]) -> None:
        wanted = {(direction, "IPv4", protocol, port, port, peer["id"]) for direction, (protocol, port) in ports.items()}
        found = {tuple(rule[key] for key in RULE): rule["id"] for rule in group["security_group_rules"]}
        path = "/v2.0/security-group-rules"
        for rule in sorted(wanted - set(found)):
            body = {"security_group_rule": {**dict(zip(RULE, rule, strict=True)), "security_group_id": group["id"]}}
            self.change(f"allowed {rule[0]} in {group['name']}", "POST", "network", path, body)
        for rule in set(found) - wanted:
            self.change(f"removed a rule from {group['name']}", "DELETE", "network", f"{path}/{found[rule]}")

    def bind(self, port: Any, host: str) -> None:
        if (port["binding:host_id"], port["binding:vif_type"]) == (host, "ovs"):
            return
        body = {"port": {"binding:host_id": host}}
        bound = self.change(f"bound the port of {host}", "PUT", "network", f"/v2.0/ports/{port['id']}", body)["port"]
        if bound["binding:vif_type"] != "ovs":
            sys.exit(f"Neutron can't bind a port on {host}. Fix: look for its OVN agent in `openstack network agent list`")

    def network(self, host: str, controllers: list[str]) -> dict[str, str]:
        network = self.ensure("network", NAME)
        self.ensure("subnet", NAME, network_id=network["id"], cidr=CIDR, ip_version=4, enable_dhcp=False, gateway_ip=None)
        amphorae, managers = self.ensure("security_group", NAME), self.ensure("security_group", f"{NAME}-controllers")
        agent, heartbeat = ("tcp", cfg.CONF.haproxy_amphora.bind_port), ("udp", cfg.CONF.health_manager.bind_port)
        self.allow_only(amphorae, managers, ingress=agent, egress=heartbeat)
        self.allow_only(managers, amphorae, ingress=heartbeat, egress=agent)
        fields = {"network_id": network["id"], "device_owner": OWNER, "security_groups": [managers["id"]]}
        ports = {each: self.ensure("port", f"{NAME}-{each}", **fields) for each in controllers}
        for port in self.own("port", device_owner=OWNER):
            if port["id"] not in [each["id"] for each in ports.values()]:
                self.change(f"deleted the port {port['name']}", "DELETE", "network", f"/v2.0/ports/{port['id']}")
        self.bind(ports[host], host)
        addresses = {name: port["fixed_ips"][0]["ip_address"] for name, port in ports.items()}
        admin = self.cloud.ask("GET", "identity", "/projects?name=admin&domain_id=default")["projects"][0]
        return {
            "conf": f"""[controller_worker]
amp_boot_network_list = {network["id"]}
# Octavia sees all images, and any user could give one the tag.
amp_image_owner_id = {admin["id"]}
amp_secgroup_list = {amphorae["id"]}

[health_manager]
controller_ip_port_list = {",".join(f"{each}:{heartbeat[1]}" for each in addresses.values())}
""",
            "port": f"{ports[host]['id']} {ports[host]['mac_address']} {addresses[host]}/{CIDR.split('/')[1]} {network['mtu']}\n",
        }


def main(mode: str, host: str, flavor: str, vcpus: str, memory: str, *controllers: str) -> None:
    work = Preparation(mode == "check")
    try:
        work.lift_quotas()
        work.flavors(flavor, int(vcpus), int(memory))
        found = work.network(host, list(controllers))
    except Missing:
        found = {}
    print(json.dumps({"changes": work.changes, **found}))


if __name__ == "__main__":
    main(*sys.argv[1:])
