"""A driver whose volumes are empty files. A lab's containers have no device mapper, so the suite volumes tests LVM itself."""

from pathlib import Path

from cinder.volume import driver

FOLDER = Path("/var/lib/cinder")


class Driver(driver.VolumeDriver):
    def check_for_setup_error(self):
        FOLDER.stat()

    def get_volume_stats(self, refresh=False):
        return {
            "driver_version": "1",
            "free_capacity_gb": 100 - len(list(FOLDER.glob("volume-*"))),
            "reserved_percentage": 0,
            "storage_protocol": "iSCSI",
            "total_capacity_gb": 100,
            "vendor_name": "test",
            "volume_backend_name": self.configuration.volume_backend_name,
        }

    def create_volume(self, volume):
        (FOLDER / volume.name).touch()

    def delete_volume(self, volume):
        (FOLDER / volume.name).unlink(missing_ok=True)

    def ensure_export(self, context, volume):
        return None

    def remove_export(self, context, volume):
        return None
