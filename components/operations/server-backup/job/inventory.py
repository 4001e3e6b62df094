"""What the APIs say: which servers and volumes there are, where their disks are, and what a restore has to know."""

from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any
from urllib.parse import quote

from apis import Apis, wish

type Json = dict[str, Any]

# Properties of servers, volumes and projects.
CHOICE, LAST = "backup_policy", "backup_last"
NONE = "none"
# The reason for the lock on a standby, whose disks the other site writes.
STANDBY = "openstack-ha: it runs at the other site"
NETWORKING = ("floatingips", "networks", "ports", "rbac-policies", "routers", "security-groups", "subnets")


@dataclass
class Item:
    """A server, or a volume without one."""

    id: str
    kind: str
    name: str
    project: str
    created: float
    record: Json
    policy: str | None = None
    # Each with id, name, pool and the name of its image.
    disks: list[Json] = field(default_factory=list)
    volumes: list[Json] = field(default_factory=list)
    # Why it can have no backup.
    unprotected: str | None = None
    remark: str | None = None


def seconds(text: str) -> float:
    return datetime.fromisoformat(text).replace(tzinfo=UTC).timestamp()


class Cloud(Apis):
    def server_item(self, server: Json, volumes: dict[str, Json]) -> Item:
        item = Item(server["id"], "server", server["name"], server["tenant_id"], seconds(server["created"]), server)
        attached = [volumes[each["id"]] for each in server["os-extended-volumes:volumes_attached"] if each["id"] in volumes]
        root = (server["OS-EXT-SRV-ATTR:root_device_name"] or "").rstrip("0123456789")
        devices = {
            each["id"]: [(one["device"] or "").rstrip("0123456789") for one in each["attachments"] if one["server_id"] == item.id]
            for each in attached
        }
        # A server from the snapshot of one on a volume has an image too.
        own = ["disk"] if server["image"] and all(root not in each for each in devices.values()) else []
        pool = self.config["hosts"].get(server["OS-EXT-SRV-ATTR:host"], {}).get("pool")
        for part in own + (["ephemeral"] if server["flavor"]["ephemeral"] else []):
            name = f"{item.name}-{'root' if part == 'disk' else part}"
            item.disks.append({"id": f"{item.id}_{part}", "name": name, "pool": pool, "rbd": f"{item.id}_disk", "nova": part})
        item.volumes = [each for each in attached if wish(each["metadata"], CHOICE) != NONE or root in devices[each["id"]]]
        item.disks += [self.volume_disk(each) for each in item.volumes]
        return item

    def volume_item(self, volume: Json) -> Item:
        disk = self.volume_disk(volume)
        project, created = volume["os-vol-tenant-attr:tenant_id"], seconds(volume["created_at"])
        return Item(volume["id"], "volume", disk["name"], project, created, volume, disks=[disk], volumes=[volume])

    def fresh(self, item: Item) -> Item | None:
        """As it is now. None if it is deleted."""
        if item.kind == "volume":
            volume = self.volume(item.id)
            return self.volume_item(volume) if volume else None
        if not (server := self.server(item.id)):
            return None
        volumes = [self.volume(each["id"]) for each in server["os-extended-volumes:volumes_attached"]]
        return self.server_item(server, {each["id"]: each for each in volumes if each})

    def items(self, projects: dict[str, Json]) -> list[Item]:
        servers = self.all("compute", "/servers/detail?all_tenants=1", "servers")
        if any(each["status"] == "UNKNOWN" and "name" not in each for each in servers):
            raise OSError("Nova doesn't reach its database")
        volumes = {each["id"]: each for each in self.all("volumev3", "/volumes/detail?all_tenants=1", "volumes")}
        attached = {each["id"] for server in servers for each in server["os-extended-volumes:volumes_attached"]}
        # One that never ran has no data.
        items = [self.server_item(each, volumes) for each in servers if each["OS-SRV-USG:launched_at"]]
        items += [self.volume_item(each) for each in volumes.values() if each["id"] not in attached and each["os-vol-host-attr:host"]]
        # Amphorae, which Octavia builds again.
        items = [each for each in items if each.project != self.session.get_project_id()]
        for item in items:
            self.judge(item, projects.get(item.project, {}))
        return items

    def judge(self, item: Item, project: Json) -> None:
        # Pulumi and Terraform can give a project tags, but no properties.
        tags = dict(tag.split("=", 1) for tag in project.get("tags", []) if "=" in tag)
        wishes = [each for each in (wish(item.record["metadata"], CHOICE), wish(tags, CHOICE) or wish(project, CHOICE)) if each]
        known = [each for each in wishes if each == NONE or each in self.config["policies"]]
        # A mistyped name must not cost the backups.
        chosen = known[0] if known and (known[0] == wishes[0] or known[0] != NONE) else self.config["default"]
        item.policy = None if chosen == NONE or item.record.get("locked_reason") == STANDBY else chosen
        if wishes[:1] != known[:1]:
            item.remark = f"there is no policy {wishes[0][:40]}"
        outside = [disk["name"] for disk in item.disks if not disk["pool"]]
        if outside and item.record["status"] == "SHELVED_OFFLOADED" and "nova" in item.disks[0]:
            item.unprotected = "it is shelved, so its disk is an image"
        elif outside:
            item.unprotected = f"its disk {outside[0]} isn't in Ceph"

    def networking(self) -> dict[str, list[Json]]:
        return {kind: self.all("network", f"/v2.0/{kind}", kind.replace("-", "_")) for kind in NETWORKING}

    def quotas(self, project: str) -> Json:
        return {
            "compute": self.ask("compute", f"/os-quota-sets/{project}").json()["quota_set"],
            "network": self.ask("network", f"/v2.0/quotas/{project}").json()["quota"],
            "volumev3": self.ask("volumev3", f"/os-quota-sets/{project}").json()["quota_set"],
        }

    def records(self, item: Item) -> Json:
        """The answers that describe it."""
        if item.kind == "volume":
            return {"volumes": item.volumes}
        server, path = item.record, f"/servers/{item.id}"
        pair = f"/os-keypairs/{quote(server['key_name'] or '', safe='')}?user_id={server['user_id']}"
        ports = self.all("network", f"/v2.0/ports?device_id={item.id}", "ports")
        return {
            "server": server,
            "volumes": item.volumes,
            "attachments": self.all("compute", f"{path}/os-volume_attachments", "volumeAttachments"),
            "ports": ports,
            # Only the hypervisor knows the order of its cards.
            "diagnostics": self.maybe("compute", f"{path}/diagnostics") if len(ports) > 1 else None,
            "image": self.maybe("image", f"/v2/images/{server['image']['id']}") if server["image"] else None,
            "keypair": self.maybe("compute", pair) if server["key_name"] else None,
        }

    def publish(self, item: Item, time: float) -> None:
        """Its owner sees it among its properties."""
        value = {"metadata": {LAST: datetime.fromtimestamp(time, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")}}
        self.ask("compute" if item.kind == "server" else "volumev3", f"/{item.kind}s/{item.id}/metadata", "POST", json=value)
