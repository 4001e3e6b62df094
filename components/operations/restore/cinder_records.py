"""Apply the repairs on standard input to the records of Cinder and Glance. cli/operations/records/compare.ts describes them.

None of them writes to Ceph.
"""

import json
import sys
from typing import Any

from cinder import context, db, objects
from cinder.common import config  # noqa: F401
from keystoneauth1 import loading
from oslo_config import cfg

ACCOUNT = "service_user"
# Among a volume's metadata. cli/operations/records/look.ts reads it.
HELD = "openstack-ha:used-by"
DESCRIPTION = "Created after the backup that the cloud was restored from."

Repair = dict[str, Any]


def placed(admin: Any, backend: str) -> dict[str, str]:
    service = next(each for each in db.service_get_all(admin, topic="cinder-volume") if each.host.endswith(f"@{backend}"))
    return {"host": f"{service.host}#{backend}", "cluster_name": f"{service.cluster_name}#{backend}", "service_uuid": service.uuid}


def type_of(admin: Any, backend: str) -> str:
    types = db.volume_type_get_all(admin)
    return str((types.get(backend) or types["__DEFAULT__"])["id"])


def volume(admin: Any, repair: Repair) -> None:
    values = {
        "id": repair["id"],
        "attach_status": "detached",
        "availability_zone": cfg.CONF.storage_availability_zone,
        "display_description": DESCRIPTION,
        "display_name": f"restored-{repair['id'][:8]}",
        "project_id": repair["project"],
        "shared_targets": False,
        "size": repair["sizeGiB"],
        "status": "available",
        "user_id": repair["user"],
        "volume_type_id": type_of(admin, repair["backend"]),
    }
    db.volume_create(admin, values | placed(admin, repair["backend"]))


def snapshot(admin: Any, repair: Repair) -> None:
    parent = objects.Volume.get_by_id(admin, repair["volume"])
    values = {
        "id": repair["id"],
        "display_description": DESCRIPTION,
        "display_name": f"restored-{repair['id'][:8]}",
        "progress": "100%",
        "status": "available",
        "volume_id": parent.id,
        "volume_size": repair["sizeGiB"],
    }
    db.snapshot_create(admin, values | {name: parent[name] for name in ("encryption_key_id", "project_id", "user_id", "volume_type_id")})


def image(_: Any, repair: Repair) -> None:
    session = loading.load_session_from_conf_options(cfg.CONF, ACCOUNT, auth=loading.load_auth_from_conf_options(cfg.CONF, ACCOUNT))
    glance = {"service_type": "image", "interface": "internal"}
    if not repair["isKnown"]:
        record = {"id": repair["id"], "name": f"restored-{repair['id'][:8]}", "owner": repair["project"], "visibility": "private"}
        session.post("/v2/images", endpoint_filter=glance, json=record | {"container_format": "bare", "disk_format": "raw"})
    session.post(f"/v2/images/{repair['id']}/locations", endpoint_filter=glance, json={"url": repair["location"]})


def size(admin: Any, repair: Repair) -> None:
    db.volume_update(admin, repair["id"], {"size": repair["sizeGiB"]})


def backend(admin: Any, repair: Repair) -> None:
    db.volume_update(admin, repair["id"], placed(admin, repair["backend"]) | {"volume_type_id": type_of(admin, repair["backend"])})


def hold(admin: Any, repair: Repair) -> None:
    db.volume_metadata_update(admin, repair["id"], {HELD: repair["server"]}, False)
    db.volume_update(admin, repair["id"], {"status": "maintenance"})


def release(admin: Any, repair: Repair) -> None:
    db.volume_update(admin, repair["id"], {"status": "available"})
    db.volume_metadata_delete(admin, repair["id"], HELD)


REPAIRS = {each.__name__: each for each in (backend, hold, image, release, size, snapshot, volume)}

objects.register_all()
cfg.CONF([], project="cinder", default_config_files=["/etc/cinder/cinder.conf"])
loading.register_auth_conf_options(cfg.CONF, ACCOUNT)
loading.register_session_conf_options(cfg.CONF, ACCOUNT)
for wanted in json.load(sys.stdin):
    REPAIRS[wanted["kind"]](context.get_admin_context(), wanted)
