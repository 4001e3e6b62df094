"""Calls Cinder's and Nova's own drivers, without their databases. Standard input has the calls, as JSON."""

import json
import sys

from oslo_config import cfg

CONF = "/tmp/deleting.conf"
with open(CONF, "w") as file:
    file.write("""
[oslo_concurrency]
lock_path = /tmp
[ceph]
rbd_pool = volumes
rbd_user = cinder
rbd_ceph_conf = /etc/ceph/ceph.conf
[libvirt]
images_rbd_pool = vms
rbd_user = cinder
images_rbd_ceph_conf = /etc/ceph/ceph.conf
""")

if sys.argv[1] == "cinder":
    import cinder.objects

    cinder.objects.register_all()
    from cinder.volume import configuration
    from cinder.volume.drivers import rbd

    cfg.CONF(["--config-file", CONF])
    driver = rbd.RBDDriver(configuration=configuration.Configuration(rbd.RBD_OPTS, "ceph"))
    driver.do_setup(None)

    def volume(id, **more):
        fields = {"_name_id": None, "size": 1, "status": "deleting", "use_quota": True, "migration_status": None, "bootable": False}
        fields |= {"display_name": None, "display_description": None, "project_id": "p1", "volume_type_id": id, "volume_type": None}
        return cinder.objects.Volume(id=id, **fields | {"encryption_key_id": None, "metadata": {}, "glance_metadata": {}} | more)

    def clone(id, original):
        driver.create_cloned_volume(volume(id), volume(original))

    def delete(id, **more):
        driver.delete_volume(volume(id, **more))
else:
    import nova.conf
    import nova.objects

    nova.objects.register_all()
    from nova.virt.libvirt.driver import LibvirtDriver

    nova.conf.CONF(["--config-file", CONF])

    def delete(id, task_state):
        fields = {"display_name": "web", "project_id": "p1", "launched_at": "2026-01-01T00:00:00Z"}
        LibvirtDriver._cleanup_rbd(
            None, nova.objects.Instance(uuid=id, task_state=task_state, system_metadata={"image_hw_a": "b"}, **fields)
        )


for name, arguments in json.load(sys.stdin):
    globals()[name](**arguments)
