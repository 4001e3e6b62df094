"""What a site knows of each server that is copied. It is in Ceph, so every controller has it.

active    whether this site runs the server. The other one then has a standby
epoch     rises with each failover. If both sites are active, the higher one is right
server    its id here. A standby that never ran here has only images
disks     by the ids of its first disks: pool, image and size here
set       the snapshot that its disks have at both sites, with its `time`
starting  a failover has claimed it, and hasn't started it yet. With `leaving`, the other site has asked for it
source    at a standby: how the other site described the server at that time
"""

import base64
import hashlib
import json
from collections.abc import Callable
from errno import ECANCELED
from typing import Any

import rados
from cryptography.fernet import Fernet, InvalidToken

type Json = dict[str, Any]

OBJECT = "second-site"
PAGE = 100


class Records:
    def __init__(self, place: Any) -> None:
        self.place = place
        with rados.WriteOpCtx() as work:
            work.new(0)
            place.operate_write_op(work, OBJECT)

    def texts(self, after: str, prefix: str = "") -> dict[str, bytes]:
        with rados.ReadOpCtx() as work:
            found, _ = self.place.get_omap_vals(work, after, prefix, PAGE)
            self.place.operate_read_op(work, OBJECT)
            return dict(found)

    def all(self) -> dict[str, Json]:
        found: dict[str, Json] = {}
        while page := self.texts(max(found, default="")):
            found |= {id: json.loads(text) for id, text in page.items()}
        return found

    def get(self, id: str) -> Json:
        """Empty if there is none."""
        return dict(json.loads(self.texts("", id).get(id, b"{}")))

    def change(self, id: str, how: Callable[[Json], Json]) -> Json:
        """All at once, also if another controller changes it meanwhile. An empty result removes it."""
        while True:
            old = self.texts("", id).get(id, b"")
            new = how(json.loads(old or "{}"))
            try:
                with rados.WriteOpCtx() as work:
                    work.omap_cmp(id, old.decode())
                    if new:
                        self.place.set_omap(work, (id,), (json.dumps(new).encode(),))
                    else:
                        self.place.remove_omap_keys(work, (id,))
                    self.place.operate_write_op(work, OBJECT)
            except rados.Error as error:
                if error.errno != ECANCELED:
                    raise
            else:
                return new

    def update(self, id: str, **values: object) -> Json:
        return self.change(id, lambda record: record and record | values)


def in_order(records: dict[str, Json]) -> list[tuple[str, Json]]:
    return sorted(records.items(), key=lambda each: (each[1]["order"], each[1]["project"], each[1]["name"]))


def summary(record: Json) -> Json:
    """For the other site."""
    return {key: record.get(key) for key in ("active", "dropped", "epoch", "set")}


class Seal:
    """The key of an encrypted volume must not lie in Ceph beside its data."""

    def __init__(self, secret: str) -> None:
        self.cipher = Fernet(base64.urlsafe_b64encode(hashlib.sha256(f"keys {secret}".encode()).digest()))

    def close(self, key: str | None) -> str | None:
        return key and str(self.cipher.encrypt(key.encode()).decode())

    def open(self, sealed: str | None) -> str | None:
        try:
            return sealed and str(self.cipher.decrypt(sealed).decode())
        except InvalidToken as error:
            raise OSError("its key needs the secret second-site of its last copy. Fix: set that again") from error
