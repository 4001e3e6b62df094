"""A site's part in a failover, and in its test. `./cloud failover` creates networks and servers."""

import time
from contextlib import suppress
from typing import Any

import rbd
from here import HELD, MARK, UNSENT, Site, say, snapshots_of
from luks import change_key
from send import Sender

type Json = dict[str, Any]


def withdraw(site: Site, id: str) -> bool:
    """Undoes the claim of a failover that has failed, unless a server has its clones."""
    record = site.records.get(id)
    volumes = [site.cloud.volume(each["id"]) for each in record.get("clones", {}).values()]
    if record.get("is_settled") or any(each and each["status"] != "available" for each in volumes):
        return False
    site.records.update(id, active=False, clones={}, epoch=record["epoch"] - 1, pinned=None, starting=False)
    return True


def hand_over(site: Site, id: str) -> None:
    """At the active site, when the other one asks for the server. If the last copy fails, it runs here again."""
    with site.working_on(id):
        record = site.records.get(id)
        if not record and site.cloud.server(id):
            raise OSError("it is no longer copied, and still exists here. Fix: list it again, or stop it and add --force")
        if record.get("starting") and not withdraw(site, id):
            raise OSError("a failover has begun to start it here. Fix: finish that, or delete the new server")
        if not site.records.get(id).get("active"):
            return
        server = site.cloud.server(record["server"]) or {}
        ran = record.get("leaving") or server.get("status") != "SHUTOFF" or server["metadata"].get(MARK) == HELD
        site.records.update(id, leaving=ran)
        try:
            site.stop(record["server"])
            Sender(site).send(id)
        except Exception:
            site.release(record["server"], start=ran)
            site.records.update(id, leaving=False)
            raise
        site.records.update(id, active=False, leaving=False, runs=ran)
        say(f"{record['name']}: handed over to the other site")


def give_way(site: Site, id: str, other: Json) -> None:
    """At a site that returns, and finds that the other one has taken over."""
    with site.working_on(id):
        record = site.records.get(id)
        site.stop(record["server"])
        for disk in record["disks"].values():
            with suppress(rbd.ImageNotFound), site.image(disk) as image:
                if UNSENT in snapshots_of(image):
                    image.remove_snap(UNSENT)
                image.create_snap(UNSENT)
        site.records.update(id, active=False, epoch=other["epoch"], set=other["set"], error=None, leaving=False, runs=True)
        say(f"{record['name']}: stopped here, because the other site has taken over")


def pin(record: Json) -> Json:
    """Its copy stays as it is now, while newer ones arrive."""
    if record["active"] or not record.get("source"):
        raise OSError(f"{record['name']} has no copy here")
    return record | {"pinned": {key: record[key] for key in ("disks", "set", "source", "time")}}


def claim(site: Site, id: str) -> Json:
    """From now on, this site takes no copy of it. Until `adopt` or `resume`, it is `starting`."""

    def take(record: Json) -> Json:
        if record.get("starting"):
            return record
        if record.get("is_torn"):
            raise OSError("its disks have a part of a whole new copy. Fix: wait for that copy, or restore a backup")
        taken = record if record["server"] and not record["active"] else pin(record)
        return taken | {"active": True, "dropped": None, "epoch": record["epoch"] + 1, "since": time.time(), "starting": True}

    return site.records.change(id, take)


def clone(site: Site, id: str, disk: str, volume: str, is_test: bool) -> None:
    """Puts a clone of a pinned copy in the place of a new volume's image."""
    pinned = site.records.get(id)["pinned"]
    key, described = next((key, each) for key, each in pinned["source"]["disks"].items() if each["id"] == disk)
    own = pinned["disks"][key]
    pool, name, new_key = site.cloud.destination(volume, bool(described["key"]))
    size = (site.cloud.volume(volume) or {})["size"] << 30
    with suppress(rbd.ImageNotFound):
        with site.pools.image(pool, name, read_only=True) as image:
            former = {"pool": pool, "image": image.id()}
        site.keep_only(former)
        rbd.RBD().remove(site.pools.pool(pool), name)
    with site.image(own, pinned["set"]) as copy:
        parent = copy.get_name()
    rbd.RBD().clone(site.pools.pool(own["pool"]), parent, pinned["set"], site.pools.pool(pool), name, clone_format=2)
    with site.pools.image(pool, name) as image:
        if not is_test:
            # The way back sends what has changed since.
            image.create_snap(pinned["set"])
        if image.size() < size:
            image.resize(size)
        if new_key:
            change_key(image, site.seal.open(described["key"]) or "", new_key)
        made = {"id": volume, "pool": pool, "image": image.id()}
    if not is_test:
        site.records.change(id, lambda record: record | {"clones": record.get("clones", {}) | {key: made}})


def adopt(site: Site, id: str, server: str) -> None:
    """It runs here now, on its clones."""
    done: Json = {"clones": {}, "pinned": None, "server": server, "source": None, "starting": False, "is_written": False}
    site.records.change(id, lambda record: record | done | {"disks": record["clones"]} if record["starting"] else record)


def resume(site: Site, id: str) -> bool:
    """Starts a standby that has run here before, from its last complete copy. Returns whether it is to run."""
    with site.working_on(id):
        record = site.records.get(id)
        # None has arrived if the other site was lost before its first copy back.
        source = record.get("source") or {"disks": {}, "runs": record["runs"]}
        if record.get("is_written") and not record.get("is_settled"):
            site.stop(record["server"])
            for key, disk in site.own_disks(record).items():
                if site.has(disk, record["set"]):
                    site.reset(disk, record["set"])
                if sealed := source["disks"].get(key, {}).get("key"):
                    with site.image(disk) as image:
                        change_key(image, site.seal.open(sealed) or "", site.cloud.key(site.cloud.volume(disk["id"]) or {}) or "")
        site.records.update(id, is_settled=True)
        site.release(record["server"], start=source["runs"])
        site.records.update(id, is_settled=False, is_written=False, source=None, starting=False)
        return bool(source["runs"])
