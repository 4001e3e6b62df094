"""Let nova-compute register a snapshot that it made inside Ceph. Otherwise it stops the server, and copies its disk to Glance.

Nova 2025.1 uses a call that needs Glance's show_multiple_locations. With that option, users could make their images point at the data of
others. Glance has a newer call, which its policy allows only to services.
"""

import time
from typing import Any

from keystoneauth1 import loading
from nova import conf, exception, utils, version
from nova.image import glance

SECONDS = 600


def add_location(service: Any, context: object, image_id: str, location: str) -> Any:
    account = loading.load_auth_from_conf_options(conf.CONF, "service_user")
    adapter = utils.get_ksa_adapter("image", ksa_auth=account)
    root = utils.get_endpoint(adapter).rstrip("/").removesuffix("/v2")
    adapter.post(f"{root}/v2/images/{image_id}/locations", json={"url": location}, raise_exc=True)
    for _ in range(SECONDS):
        image = service._client.call(context, 2, "get", args=(image_id,))
        if image["status"] == "active":
            return image
        time.sleep(1)
    raise exception.ImageNotActive(image_id=image_id)


def install() -> None:
    # Nova 33, of 2026.1, uses the newer call itself.
    if int(version.version_string().split(".")[0]) < 33:
        glance.GlanceImageServiceV2._add_location = add_location
