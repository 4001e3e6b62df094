"""Sends what a server's disks have changed since the other site's copy. All are from one moment, as in a backup."""

import secrets
import threading
import time
from typing import Any

import layers
import moment
from here import HELD, MARK, PREFIX, Site, is_off
from inventory import Item
from link import Link, connect
from pieces import Pace, all_regions, parent_of
from records import summary

type Json = dict[str, Any]

END = layers.RECORD.pack(b"e", 0, 0)
# One round asks Neutron once for all servers.
FRESH_SECONDS = 30


def networking_of(project: str, ports: list[Json], everything: dict[str, list[Json]]) -> dict[str, list[Json]]:
    """Its project's, and the networks of others that it uses."""
    used = {each["network_id"] for each in ports}
    networks = [each for each in everything["networks"] if each["id"] in used or each["project_id"] == project or each["router:external"]]
    owners = {project} | {each["project_id"] for each in networks if each["id"] in used and not each["router:external"]}
    ids = {each["id"] for each in networks}
    return {kind: [each for each in things if each["project_id"] in owners] for kind, things in everything.items()} | {
        "networks": networks,
        "ports": [
            each for each in everything["ports"] if each["network_id"] in ids and each["device_owner"].startswith("network:router_i")
        ],
        "rbac-policies": [each for each in everything["rbac-policies"] if each["object_id"] in ids],
        "subnets": [each for each in everything["subnets"] if each["network_id"] in ids],
    }


class Sender:
    def __init__(self, site: Site) -> None:
        self.site, self.pace, self.asking = site, Pace(site.config["send_mib"] << 20), threading.Lock()
        self.asked = -FRESH_SECONDS * 1.0
        self.networking: dict[str, list[Json]] = {}
        self.projects: dict[str, Json] = {}
        self.quotas: dict[str, Json] = {}

    def describe(self, item: Item) -> Json:
        """What a failover has to know besides its disks, in the form of a backup."""
        cloud = self.site.cloud
        records = cloud.records(item)
        with self.asking:
            known = {each["id"] for each in self.networking.get("ports", [])}
            if time.monotonic() > self.asked + FRESH_SECONDS or any(each["id"] not in known for each in records["ports"]):
                self.networking, self.projects, self.quotas, self.asked = cloud.networking(), cloud.projects(), {}, time.monotonic()
            if item.project not in self.quotas:
                self.quotas[item.project] = cloud.quotas(item.project)
            networking = networking_of(item.project, records["ports"], self.networking)
            owners = {item.project} | {each["project_id"] for each in networking["networks"]}
            projects = {id: self.projects[id] | {"quotas": self.quotas.get(id)} for id in owners & self.projects.keys()}
        return {"project": item.project, "records": records, "networking": networking, "projects": projects}

    def item(self, server: str) -> Item:
        cloud = self.site.cloud
        if not (item := cloud.fresh(Item(server, "server", "", "", 0, {}))):
            raise OSError("it is deleted")
        cloud.judge(item, {})
        shared = next((each["name"] or each["id"] for each in item.volumes if each["multiattach"]), None)
        if item.unprotected or shared:
            raise OSError(item.unprotected or f"its volume {shared} can be on several servers, and each would get a copy of its own")
        return item

    def stream(self, link: Link, disk: Json, name: str, since: str | None) -> None:
        with self.site.image(disk, name) as image:
            parent = parent_of(image)
            for region in all_regions(image.size()):
                for part in layers.records(image, region, since, self.site.threads, self.pace):
                    link.stream.write(part)
        # Nothing tells a reader that its snapshot or its parent is gone. It then reads zeros.
        with self.site.image(disk, name) as image:
            if parent_of(image) != parent:
                raise OSError(f"its disk {disk['name']} was flattened meanwhile")
        link.stream.write(END)

    def send(self, id: str) -> None:
        """Its caller is `working_on` it."""
        site = self.site
        record = site.records.get(id)
        item = self.item(record["server"])
        name = f"{PREFIX}{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}-{secrets.token_hex(2)}"
        about = {key: record[key] for key in ("name", "order", "project")}
        with connect(site.config, "copy", id=id, about=about, every=site.config["every"], **summary(record)) as link:
            # It may have a newer one than this site has heard of.
            base = link.hear()["set"]
            for disk in record["disks"].values():
                site.keep_only(disk, base)
            source, described = self.describe(item), item
            # It may have started meanwhile, and then has to be held still.
            item = self.item(record["server"])
            if item.disks != described.disks:
                raise OSError("its disks were being changed")
            taken, hold = moment.snapshot(site.config, site.pools, item, name)
            keys = {each["id"]: site.seal.close(site.cloud.key(each)) for each in item.volumes}
            first = {own: key for key, disk in record["disks"].items() for own in (disk["id"], disk["image"])}
            disks = {first.get(disk["id"], first.get(disk["image"], disk["id"])): disk for disk in taken}
            for key in record["disks"].keys() - disks.keys():
                site.keep_only(record["disks"][key])
            site.records.update(id, disks=disks)
            types = {each["id"]: each["volume_type"] for each in item.volumes}
            offered = {
                key: disk | {"follows": site.has(disk, base), "key": keys.get(disk["id"]), "type": types.get(disk["id"])}
                for key, disk in disks.items()
            }
            runs = bool(record.get("leaving")) or item.record["metadata"].get(MARK) == HELD or not is_off(item.record)
            link.say({"set": name, "time": hold["time"], "source": source | {"disks": offered, "runs": runs, "state": hold["state"]}})
            follows = link.hear()["follows"]
            for key, disk in disks.items():
                self.stream(link, disk, name, base if follows[key] else None)
            link.stream.flush()
            link.hear()
        site.records.update(id, set=name, time=hold["time"], error=None)
        for disk in disks.values():
            site.keep_only(disk, name)
