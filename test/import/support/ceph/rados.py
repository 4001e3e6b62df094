"""Stands in for Ceph's module. Each folder in $CEPH_FOLDER is a pool."""

import os
from pathlib import Path

ROOT = Path(os.environ["CEPH_FOLDER"])


class Error(Exception):
    pass


class Pool:
    def __init__(self, folder):
        self.base = self.folder = folder

    def set_namespace(self, name):
        self.folder = self.base / name


class Rados:
    def __init__(self, conffile, rados_id, conf):
        self.user = rados_id

    def connect(self):
        if self.user not in ("admin", "cinder"):
            raise Error("[errno 13] RADOS permission denied (error connecting to the cluster)")

    def get_fsid(self):
        return str(ROOT)

    def list_pools(self):
        return [each.name for each in ROOT.iterdir() if each.is_dir() and each.name != "host"]

    def open_ioctx(self, name):
        if name not in self.list_pools():
            raise Error(f"[errno 2] RADOS object not found (error opening pool '{name}')")
        return Pool(ROOT / name)
