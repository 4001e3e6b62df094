"""Nova's volume drivers connect the volumes of in_cinder.py, and write /run/test/BACKEND.xml, the disk for libvirt."""

import json
import shlex
import sys
from pathlib import Path

import nova.monkey_patch  # noqa: F401
import os_brick
from nova import config, objects, utils
from oslo_privsep import priv_context

objects.register_all()

from nova.virt.libvirt import host  # noqa: E402
from nova.virt.libvirt.volume import iscsi, mount, nfs  # noqa: E402

DRIVERS = {"iscsi": iscsi.LibvirtISCSIVolumeDriver, "nfs": nfs.LibvirtNFSVolumeDriver}

config.parse_args([""], default_config_files=["/etc/nova/compute/nova.conf"], configure_db=False, init_rpc=False)
priv_context.init(root_helper=shlex.split(utils.get_root_helper()))
os_brick.setup(config.CONF)
libvirt = host.Host("qemu:///system")
mount.get_manager().host_up(libvirt)

for name in sys.argv[1:]:
    connection = json.loads(Path(f"/run/test/{name}.json").read_text())
    driver = DRIVERS[connection["driver_volume_type"]](libvirt)
    driver.connect_volume(connection, objects.Instance(uuid=connection["serial"]))
    disk = driver.get_config(connection, {"bus": "virtio", "dev": "vda", "type": "disk"})
    Path(f"/run/test/{name}.xml").write_text(disk.to_xml())
