"""A deleted clone in Ceph takes its snapshot on the original with it. Otherwise Ceph would keep the original's data for good."""

from typing import Any

from after_import import after_import


@after_import("cinder.volume.drivers.rbd")
def release_originals(module: Any) -> None:
    driver = module.RBDDriver
    delete = driver._delete_volume

    def origin(self: Any, client: Any, name: str) -> tuple[str, str] | None:
        try:
            with self.rbd.Image(client.ioctx, name, read_only=True) as image:
                # With clones of its own, it stays under another name.
                if self._find_clone_snap(image):
                    return None
                _, parent, snapshot = self._get_clone_info(image, name)
        except self.rbd.ImageNotFound:
            return None
        return (parent, snapshot) if parent else None

    def has(self: Any, client: Any, name: str, snapshot: str) -> bool:
        try:
            with self.rbd.Image(client.ioctx, name, read_only=True) as image:
                return any(each["name"] == snapshot for each in image.list_snaps())
        except self.rbd.ImageNotFound:
            return False

    def delete_volume(self: Any, volume: Any, client: Any) -> None:
        found = origin(self, client, volume.name)
        delete(self, volume, client)
        if not found:
            return
        parent, snapshot = found
        # Cinder does this only for a clone that goes to the trash. The original may have been deleted meanwhile.
        for name in (parent, f"{parent}.deleted"):
            if has(self, client, name, snapshot):
                self._delete_clone_parent_refs(client, name, snapshot)

    driver._delete_volume = delete_volume
