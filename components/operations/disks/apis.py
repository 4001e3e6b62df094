"""The cloud's APIs, for a job on a controller."""

import subprocess
from typing import Any
from urllib.parse import urlsplit

from keystoneauth1 import exceptions, session
from keystoneauth1.identity import v3

type Json = dict[str, Any]

# With these, Nova tells the image's properties, and Cinder a volume's key.
VERSIONS = {"compute": "compute 2.100", "volumev3": "volume 3.64"}


def has_vip(config: Json) -> bool:
    return bool(subprocess.run(["ip", "-oneline", "address", "show", "to", config["vip"]], capture_output=True, check=True).stdout)


def wish(properties: Json, name: str) -> str:
    """A user's property, in small letters and with hyphens, however it and its name are spelled."""
    found = next((str(value) for key, value in properties.items() if key.strip().lower().replace("-", "_") == name), "")
    return found.strip().lower().replace("_", "-")


class Apis:
    def __init__(self, config: Json) -> None:
        self.config = config
        login = v3.Password(**config["login"])
        self.session = session.Session(auth=login, verify=config["authority"] or True, timeout=120 * config["time_factor"])

    def ask(self, service: str, path: str, method: str = "GET", **more: Any) -> Any:
        place = {"service_type": service, "interface": "internal", "region_name": self.config["region"]}
        catalogue = self.session.auth.get_access(self.session).service_catalog
        url = self.config["login"]["auth_url"] if service == "identity" else catalogue.url_for(**place).rstrip("/")
        headers = {"OpenStack-API-Version": VERSIONS[service]} if service in VERSIONS else {}
        # HAProxy answers 503 while a controller is lost.
        retries = {"connect_retries": 5, "status_code_retries": 5, "retriable_status_codes": [502, 503, 504]}
        return self.session.request(url + path, method, headers=headers | more.pop("headers", {}), **retries, **more)

    def all(self, service: str, path: str, key: str) -> list[Json]:
        found: list[Json] = []
        while True:
            page = self.ask(service, path).json()
            found += page[key]
            links = [each["href"] for each in page.get(f"{key}_links", []) if each["rel"] == "next"]
            if not links:
                return found
            path = f"{path.partition('?')[0]}?{urlsplit(links[0]).query}"

    def maybe(self, service: str, path: str) -> Json | None:
        try:
            return dict(self.ask(service, path).json())
        except (exceptions.NotFound, exceptions.Conflict):
            return None

    def server(self, id: str) -> Json | None:
        return (self.maybe("compute", f"/servers/{id}") or {}).get("server")

    def volume(self, id: str) -> Json | None:
        return (self.maybe("volumev3", f"/volumes/{id}") or {}).get("volume")

    def projects(self) -> dict[str, Json]:
        domains = {each["id"]: each["name"] for each in self.all("identity", "/domains", "domains")}
        return {each["id"]: each | {"domain": domains[each["domain_id"]]} for each in self.all("identity", "/projects", "projects")}

    def passphrase(self, secret: str) -> str:
        """Of a LUKS header."""
        return str(self.ask("key-manager", f"/v1/secrets/{secret}/payload", headers={"Accept": "application/octet-stream"}).content.hex())

    def key(self, volume: Json) -> str | None:
        return self.passphrase(volume["encryption_key_id"]) if volume["encrypted"] else None

    def volume_disk(self, volume: Json) -> Json:
        """Its pool is None if it isn't in Ceph."""
        backend = (volume["os-vol-host-attr:host"] or "").partition("@")[2].partition("#")[0]
        image = f"volume-{volume['os-vol-mig-status-attr:name_id'] or volume['id']}"
        return {"id": volume["id"], "name": volume["name"] or volume["id"], "pool": self.config["backends"].get(backend), "rbd": image}

    def destination(self, id: str, is_encrypted: bool) -> tuple[str, str, str | None]:
        """Pool, image and key of a volume that is to get a disk's data."""
        if not (volume := self.volume(id)):
            raise OSError(f"there is no volume {id}")
        disk = self.volume_disk(volume)
        if not disk["pool"] or volume["encrypted"] != is_encrypted:
            kind = "an encrypted" if is_encrypted else "a plain"
            raise OSError(f"{disk['name']}: expected {kind} volume in Ceph, got the type {volume['volume_type']}. Fix: choose another type")
        return disk["pool"], disk["rbd"], self.key(volume)
