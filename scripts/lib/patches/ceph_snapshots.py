"""Let nova-compute register a snapshot that it made inside Ceph. Otherwise it stops the server, and copies its disk to Glance.

Nova 2025.1 uses a call that needs Glance's show_multiple_locations. With that option, users could make their images point at the data of
others. Glance has a newer call, which its policy allows only to services.
"""

import time
from typing import Any

from after_import import after_import

SECONDS = 600


def add_location(service: Any, context: object, image_id: str, location: str) -> Any:
    from nova import exception

    # This client sends two tokens: only the user's may see the image, and only the service's may add a location.
    service._client.call(context, 2, "add_image_location", args=(image_id, location))
    for _ in range(SECONDS):
        image = service._client.call(context, 2, "get", args=(image_id,))
        if image["status"] == "active":
            return image
        time.sleep(1)
    raise exception.ImageNotActive(image_id=image_id)


@after_import("nova.image.glance")
def use_newer_call(glance: Any) -> None:
    glance.GlanceImageServiceV2._add_location = add_location
